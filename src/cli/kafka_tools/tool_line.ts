/*
 * Command lines of Kafka's tools, such as `kafka-topics.sh --list`. A line with only options of the tool does what it does
 * there, or is refused. Any other line is one of ours with some of Kafka's words: see ../habits.
 */

import type { ConnectionOptions } from '../connection/read_client_settings.ts';
import { Misuse } from '../exit_codes.ts';
import { Given, type ToolAction } from './given.ts';

/** The options of a tool. Each list has names with spaces between them. */
interface Tool {
  readonly flags: string;
  readonly values: string;
  /** Options whose value may be left out. */
  readonly optional?: string;
  /** Options that need Java, or something else that is missing here. */
  readonly refused?: string;
  /** Options that stand for a client setting. */
  readonly settings?: Readonly<Record<string, string>>;
  readonly load: () => Promise<ToolAction>;
}

const groupTool = (kind: 'consumer' | 'share'): Tool => ({
  flags:
    '--list --describe --delete --delete-offsets --reset-offsets --all-groups --all-topics --members --offsets --verbose ' +
    '--to-earliest --to-latest --to-current --dry-run --execute --export',
  values: '--group --topic --to-offset --shift-by --to-datetime --by-duration --from-file',
  optional: '--state --type',
  refused: '--validate-regex',
  settings: { '--timeout': 'default.api.timeout.ms' },
  load: async () => (await import('./groups_tool.ts')).groupsTool(kind),
});

const TOOLS: Readonly<Record<string, Tool>> = {
  topics: {
    flags:
      '--list --create --alter --delete --describe --if-exists --if-not-exists --exclude-internal --topics-with-overrides ' +
      '--under-replicated-partitions --under-min-isr-partitions --at-min-isr-partitions --unavailable-partitions',
    values: '--topic --topic-id --partitions --replication-factor --replica-assignment --config',
    refused: '--zookeeper --partition-size-limit-per-response',
    load: async () => (await import('./topics_tool.ts')).topicsTool,
  },
  'console-consumer': {
    flags: '--from-beginning --skip-message-on-error',
    values:
      '--topic --include --partition --offset --group --max-messages --timeout-ms --formatter --formatter-property ' +
      '--formatter-config --key-deserializer --value-deserializer',
    refused: '--enable-systest-events',
    settings: { '--isolation-level': 'isolation.level' },
    load: async () => (await import('./console_tools.ts')).consoleConsumer,
  },
  'console-producer': {
    flags: '--sync',
    values: '--topic --reader-property --reader-config',
    optional: '--compression-codec',
    refused: '--line-reader --message-send-max-retries --socket-buffer-size',
    settings: {
      '--request-required-acks': 'acks',
      '--batch-size': 'batch.size',
      '--max-partition-memory-bytes': 'batch.size',
      '--timeout': 'linger.ms',
      '--request-timeout-ms': 'request.timeout.ms',
      '--retry-backoff-ms': 'retry.backoff.ms',
      '--metadata-expiry-ms': 'metadata.max.age.ms',
      '--max-block-ms': 'max.block.ms',
      '--max-memory-bytes': 'buffer.memory',
    },
    load: async () => (await import('./console_tools.ts')).consoleProducer,
  },
  'consumer-groups': groupTool('consumer'),
  'share-groups': groupTool('share'),
  'get-offsets': {
    flags: '--exclude-internal-topics',
    values: '--topic --partitions --topic-partitions --time',
    load: async () => (await import('./partition_tools.ts')).getOffsets,
  },
  'delete-records': {
    flags: '',
    values: '--offset-json-file',
    load: async () => (await import('./partition_tools.ts')).deleteRecordsTool,
  },
  'leader-election': {
    flags: '--all-topic-partitions',
    values: '--election-type --topic --partition --path-to-json-file',
    load: async () => (await import('./partition_tools.ts')).leaderElection,
  },
  // Its other modes are lines of `cluster reassign`.
  'reassign-partitions': {
    flags: '--generate',
    values: '--topics-to-move-json-file --broker-list',
    refused: '--disable-rack-aware',
    load: async () => (await import('./reassign_tool.ts')).generateReassignment,
  },
  cluster: {
    flags: 'cluster-id',
    values: '',
    load: async () => (await import('./cluster_tool.ts')).clusterId,
  },
};

/** Other names of options, mostly from older versions. */
const SYNONYMS: Readonly<Record<string, readonly string[]>> = {
  '--bootstrap-server': ['-B', '--broker-list'],
  '--command-config': ['--consumer.config', '--producer.config', '--admin.config', '--config'],
  '-X': ['--command-property', '--consumer-property', '--producer-property'],
  '--formatter-property': ['--property'],
  '--reader-property': ['--property'],
  '--include': ['--whitelist'],
};
const CONNECTION = '--bootstrap-server --command-config --profile -X';

interface ToolLine {
  readonly given: Given;
  readonly connection: ConnectionOptions;
  readonly load: Tool['load'];
}

/** The name of one of Kafka's scripts without `kafka-` and `.sh`; undefined for any other word. */
export const toolNameOf = (word = ''): string | undefined => /^kafka-(.+?)(\.sh|\.bat)?$/.exec(word)?.[1];

/** @returns undefined unless Kafka's tool knows all words of the line */
export function parseToolLine([first, ...line]: readonly string[]): ToolLine | Misuse | undefined {
  const name = toolNameOf(first);
  if (name === undefined || !Object.hasOwn(TOOLS, name)) return undefined;
  const { flags, load, optional = '', refused = '', settings = {}, values } = TOOLS[name]!;
  const isIn = (names: string, option: string) => option !== '' && names.split(' ').includes(option);
  const takesValue = (option: string) =>
    isIn(`${values} ${CONNECTION}`, option) || Object.hasOwn(settings, option);
  const given = new Given();
  for (let word = line.shift(); word !== undefined; word = line.shift()) {
    const [written = '', attached] = word.split(/=(.*)/s);
    const option = takesValue(written)
      ? written
      : (Object.keys(SYNONYMS).find(each => takesValue(each) && SYNONYMS[each]!.includes(written)) ??
        written);
    if (isIn(refused, option)) return new Misuse(`${first} does not support ${option} here: leave it out`);
    if (isIn(flags, word)) given.add(word, '');
    else if (isIn(optional, option))
      given.add(option, attached ?? (line[0]?.startsWith('-') === false ? line.shift()! : ''));
    else if (takesValue(option)) {
      const value = attached ?? line.shift();
      if (value === undefined) return new Misuse(`${written} needs a value`);
      if (Object.hasOwn(settings, option)) given.add('-X', `${settings[option]}=${value}`);
      else given.add(option, value);
    } else return undefined;
  }
  const [bootstrapServer, commandConfig, profile] = CONNECTION.split(' ').map(option => given.last(option));
  const connection = {
    X: given.all('-X'),
    ...(bootstrapServer !== undefined && { bootstrapServer }),
    ...(commandConfig !== undefined && { commandConfig }),
    ...(profile !== undefined && { profile }),
  };
  return { given, connection, load };
}
