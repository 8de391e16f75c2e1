export const CLUSTER_ID_VARIABLES = ['KAFKA_CLUSTER_ID', 'KAFKA_KRAFT_CLUSTER_ID', 'CLUSTER_ID'];

/** The parser of `initial.cluster.id`. Kafka's tools print a UUID in base64, but other names are in use too. */
export const clusterId = {
  allowed: 'up to 128 letters, digits and the characters _ - . + =, with no dot first',
  parse: (text: string): string | undefined => /^(?!\.)[\w.+=-]{1,128}$/.exec(text.trim())?.[0],
};
