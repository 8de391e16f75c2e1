/*
 * Amazon MSK takes a URL that is signed with AWS credentials as a token for OAUTHBEARER. The address of that URL stands for the
 * token endpoint, although nothing is sent to it.
 */

const ENDPOINT = /^https:\/\/kafka\.([a-z\d-]+)\.amazonaws\.com\/?$/;
const BROKER_HOST = /\.kafka(?:-serverless)?\.([a-z\d-]+)\.amazonaws\.com$/i;

export const mskEndpointOf = (region: string): string => `https://kafka.${region}.amazonaws.com`;

/** @returns undefined for other token endpoints */
export const mskRegionOfEndpoint = (url: string): string | undefined => ENDPOINT.exec(url)?.[1];

export const mskRegionOfBroker = (host: string): string | undefined =>
  BROKER_HOST.exec(host)?.[1]?.toLowerCase();
