/*
 * Other releases, Kafka's tools and operators' scripts find files by these names. Add to the lists, but never rename.
 * The simulator's nodes can create no other names, and its file sweep damages each that it finds on a disk
 * (`npm run sim -- --files`).
 */

/** The names in log directories, as the manual writes them. */
export const NAMES = [
  '.lock',
  '.kafka_cleanshutdown',
  '.inventory',
  '.inventory-generation',
  '.journal-0',
  '.journal-1',
  '.journal-head',
  '.last-change',
  '.reserve',
  '.scrub',
  '.trusted-time',
  'meta.properties',
  'cleaner-offset-checkpoint',
  'log-start-offset-checkpoint',
  'recovery-point-offset-checkpoint',
  'replication-offset-checkpoint',
  '__cluster_metadata-0/',
  'quorum-state',
  '.vote',
  '*.checkpoint',
  '*.checkpoint.part',
  'TOPIC-NUMBER',
  '*-delete',
  '*-future',
  '*-stray',
  '*.log',
  '*.index',
  '*.timeindex',
  '*.txnindex',
  '*.snapshot',
  '*.deleted',
  '*.cleaned',
  '*.swap',
  '*.tmp',
  'leader-epoch-checkpoint',
  'partition.metadata',
  '.failed-sync',
  '.incomplete',
  '.synced',
  '09223372036854775807.snapshot.deleted',
  '.write-caching',
  '.set-stray',
  '.trash',
  '.restoring',
  '*.cut',
];

/** The names that are rare, only written by real processes or only read, by the module that has them. */
export const OTHER_NAMES: Readonly<Record<string, readonly string[]>> = {
  cli: ['.http-port', 'brokers', 'ca.pem', 'ca.key'],
  cluster: ['broker-', 'dev.pid'],
  io: ['.lock', '.lock-'],
  log: [
    '.damaged',
    '.set-aside',
    '.checked',
    '.keep',
    '.tiered',
    'deletion-expiry-checkpoint',
    '*.lost',
    '*.forked',
    '*.foreign',
  ],
  monitor: ['.probe'],
  disaster_recovery: ['.recovery', '.superseded', 'before-recovery-', 'report.json'],
  raft: ['.founding-', '.replacing-voter', 'damaged-', 'repair.part', 'repair.ready', 'bootstrap.checkpoint'],
};

export function patternOf(name: string): string {
  if (name === '__cluster_metadata-0') return `${name}/`;
  if (NAMES.includes(name)) return name;
  return name
    .replace(/^\d+-\d+-\d+(?=\.cut$)/, '*')
    .replace(/^.*(?=\.(tmp|deleted|cleaned|swap|foreign)$)/, '*')
    .replace(/^\d{20}(-\d{10}|-\d{20})?(?=\.)/, '*')
    .replace(/^[\w.-]+-\d+\.[0-9a-f]{32}(?=-)/, '*')
    .replace(/^\w+-\d+$/, 'TOPIC-NUMBER');
}

export const ALL_NAMES: readonly string[] = [...new Set([...NAMES, ...Object.values(OTHER_NAMES).flat()])];

/** The entry of the lists for a name on a disk; its pattern if there is none. An entry that ends in `-` is a prefix. */
export function listedName(name: string): string {
  return ALL_NAMES.find(each => each.endsWith('-') && name.startsWith(each)) ?? patternOf(name);
}

/** Whether a node may create this file or folder. The first name in the path is that of a log directory. */
export function isListed(path: readonly string[], kind: 'file' | 'directory'): boolean {
  const name = path.at(-1)!;
  const isPartition = path.length === 2 && /^[\w.-]+-\d+$/.test(name);
  if (kind === 'directory' && (path.length === 1 || isPartition)) return true;
  const listed = listedName(name);
  return listed !== 'TOPIC-NUMBER' && ALL_NAMES.includes(listed);
}
