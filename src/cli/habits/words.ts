/* Words of people who know Kafka's tools, kcat or rpk, with the words that these commands have for the same. */

/** Other names of commands, after `kafka-` and `.sh` are removed. */
export const COMMAND_NAMES: Readonly<Record<string, readonly string[]>> = {
  topics: ['topic'],
  groups: ['group'],
  'consumer-group': ['group'],
  'consumer-groups': ['group'],
  'share-groups': ['group'],
  'streams-groups': ['group'],
  brokers: ['broker'],
  clusters: ['cluster'],
  configs: ['config'],
  settings: ['config'],
  users: ['user'],
  acls: ['acl'],
  tokens: ['token'],
  'delegation-tokens': ['token'],
  transactions: ['transaction'],
  txn: ['transaction'],
  alerts: ['alert'],
  quotas: ['quota'],
  consumer: ['consume'],
  'console-consumer': ['consume'],
  producer: ['produce'],
  'console-producer': ['produce'],
  server: ['serve'],
  start: ['serve'],
  'server-start': ['serve'],
  'log-dirs': ['logdirs'],
  'broker-api-versions': ['api-versions'],
  'delete-records': ['topic', 'trim'],
  'get-offsets': ['topic', 'offsets'],
  'reassign-partitions': ['cluster', 'reassign'],
  'leader-election': ['cluster', 'elect'],
  'metadata-quorum': ['cluster', 'quorum'],
  features: ['cluster', 'info'],
  info: ['cluster', 'info'],
  metadata: ['cluster', 'info'],
  health: ['cluster', 'health'],
  status: ['cluster', 'health'],
  'topic consume': ['consume'],
  'topic produce': ['produce'],
  'topic undelete': ['topic', 'restore'],
  'topic undo': ['topic', 'restore'],
  'topic recover': ['topic', 'restore'],
  'topic consumers': ['group', 'list'],
  'cluster list': ['broker', 'list'],
  'cluster logdirs': ['logdirs'],
  'cluster cluster-id': ['cluster', 'info'],
  'cluster list-endpoints': ['broker', 'list'],
  'cluster unregister': ['broker', 'unregister'],
  'cluster config': ['config'],
  'producer-perf-test': ['bench'],
  'consumer-perf-test': ['bench'],
};

/** Options that make another command of the one before them. */
export const REDIRECTS: readonly {
  readonly from: string;
  readonly options: readonly string[];
  readonly to: readonly string[];
}[] = [
  { from: 'topic alter', options: ['--partitions'], to: ['topic', 'add-partitions'] },
  {
    from: 'topic describe',
    options: ['--under-replicated-partitions', '--under-min-isr-partitions', '--unavailable-partitions'],
    to: ['cluster', 'health'],
  },
  { from: 'cluster info', options: ['-t', '--topic'], to: ['topic', 'describe'] },
];

/** Verbs with the same meaning. A command that lacks one of them has at most one of the others. */
export const VERBS: readonly (readonly string[])[] = [
  ['list', 'ls'],
  ['describe', 'info', 'show', 'get', 'view', 'metadata'],
  ['health', 'status'],
  ['create', 'add', 'new'],
  ['delete', 'remove', 'rm', 'drop', 'unregister', 'del'],
  ['alter', 'set', 'alter-config', 'update', 'edit'],
  ['seek', 'reset', 'reset-offsets', 'offset-reset'],
  ['trim', 'trim-prefix', 'delete-records', 'truncate'],
];

/** The modes of kcat. */
export const MODES: Readonly<Record<string, readonly string[]>> = {
  '-C': ['consume'],
  '-P': ['produce'],
  '-L': ['cluster', 'info'],
};

/** Options of other tools, with the options that replace them where a command has these. */
export const OPTIONS: readonly (readonly [names: readonly string[], ours: string])[] = [
  [
    ['-b', '--broker-list', '--brokers', '--bootstrap-servers', '--bootstrap-controller'],
    '--bootstrap-server',
  ],
  [['--consumer.config', '--producer.config', '--consumer-config', '--producer-config', '-F'], '--profile'],
  [['--consumer-property', '--producer-property', '--command-property'], '-X'],
  [['--replication-factor'], '--replicas'],
  [['--topic-config', '--set', '--add-config'], '--config'],
  [['--delete-config'], '--unset'],
  [['--max-messages', '--num', '-c'], '--count'],
  [['--offset', '-o'], '--from'],
  [['--offset'], '--before'],
  [['--partitions'], '--partition'],
  [['--partitions'], '--total'],
  [['--reassignment-json-file'], '--plan'],
  [['--shift-by'], '--by'],
  [['--to-offset'], '--to'],
  [['--time'], '--at'],
  [['--compression-codec'], '--compression'],
  [['--property'], '--formatter-property'],
  [['--property'], '--reader-property'],
  [['--replica-assignment'], '--assignment'],
  [['--owner-principal'], '--owner'],
  [['--renewer-principal'], '--renewer'],
];

/** Options whose value is part of the meaning, by command, with the words that replace both. */
export const CHOICES: Readonly<
  Record<string, Readonly<Record<string, (value: string) => readonly string[]>>>
> = {
  consume: {
    '--isolation-level': value => (value === 'read_committed' ? ['--read-committed'] : []),
  },
  // The first and the end offset are always shown.
  'topic offsets': {
    '--time': value => (['-1', '-2', 'latest', 'earliest'].includes(value) ? [] : ['--at', value]),
  },
  'cluster elect': { '--election-type': value => (/^unclean$/i.test(value) ? ['--unclean'] : []) },
  'dump-log': { '--files': value => value.split(',') },
  'token create': {
    '--max-life-time-period': value =>
      value === '-1' ? [] : ['--max-life', `${Math.ceil(Number(value) / 1000)}s`],
  },
  logdirs: {
    '--topic-list': value => value.split(',').flatMap(topic => ['--topic', topic]),
    '--broker-list': value => ['--broker', value],
  },
};

/** Words of other tools that say what a command does anyway. */
export const NEEDLESS: Readonly<Record<string, readonly string[]>> = {
  'cluster quorum': ['describe', '--status', '--replication', '--human-readable'],
  'cluster info': ['describe'],
  'cluster health': REDIRECTS.flatMap(({ options }) => options),
  'cluster elect': ['--all-topic-partitions'],
  'topic describe': ['-a', '-c', '-p', '-s', '--print-all', '--print-configs', '--print-partitions'],
  'cluster reassign': ['--additional'],
  logdirs: ['--describe'],
};

/** Options without a value, with the words that replace them. */
export const FLAGS: Readonly<Record<string, readonly string[]>> = {
  '--from-beginning': ['--from', 'start'],
  '--to-earliest': ['--to', 'start'],
  '--to-latest': ['--to', 'end'],
  '-J': ['-o', 'json'],
  '--json': ['-o', 'json'],
  '--yes': ['--execute'],
  '-y': ['--execute'],
  '--force': ['--execute'],
  '--deep-iteration': ['--records'],
  '--print-data-log': ['--records', '--values'],
  '--cluster-metadata-decoder': ['--records', '--values', '--decode', 'cluster-metadata'],
  '--offsets-decoder': ['--records', '--values', '--decode', 'offsets'],
  '--transaction-log-decoder': ['--records', '--values', '--decode', 'transaction-log'],
  '--verify': ['--list'],
  '--no-confirm': ['--execute'],
  '-q': [],
  '--exclude-internal': [],
  '--all-groups': [],
  '--members': [],
  '--offsets': [],
  '-u': [],
};
