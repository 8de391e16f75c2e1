/* The entry of `odradek/testing`: a real cluster inside a test. */
export type * from './api.ts';
export { startCluster } from './start_cluster.ts';
export { useCluster } from './use_cluster.ts';
