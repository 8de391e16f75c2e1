import type { ClusterClient } from '../../client/cluster_client.ts';
import { type ConsumedRecord, Consumer, type PollOptions } from '../../client/consumer/consumer.ts';
import { GroupConsumer } from '../../client/group/group_consumer.ts';
import type { GroupProtocol } from '../../client/group/group_options.ts';
import type { LogPosition } from '../../client/log_position.ts';
import { ShareConsumer } from '../../client/share/share_consumer.ts';
import { partitionKey, type TopicPartition } from '../../client/topic_partition.ts';
import { type Failure, failed } from '../../model/failure.ts';
import { asOffset, type Offset } from '../../model/ids.ts';
import { choosePartitions, findTopics } from '../cluster/find_topics.ts';
import { findBounds, type PartitionBounds, resolvePosition } from '../cluster/resolve_positions.ts';
import type { CommandContext } from '../command_context.ts';
import type { ClientSettings } from '../connection/client_settings.ts';
import { Misuse } from '../exit_codes.ts';
import { parseCount, parsePosition } from '../input/parse.ts';
import { messageFormatter } from '../records/message_formatter.ts';
import type { RecordDecoder } from '../records/record_decoder.ts';
import { parseFilter } from '../records/record_filter.ts';
import { parseRecordFormat, type RecordFormat } from '../records/record_format.ts';
import { recordData } from '../records/record_text.ts';
import type { Action } from '../run_action.ts';

interface Options {
  readonly from?: string;
  readonly to?: string;
  readonly partition?: string;
  readonly count?: string;
  readonly exitAtEnd?: boolean;
  readonly format?: string;
  readonly filter: readonly string[];
  readonly group?: string;
  readonly share?: string;
  readonly groupProtocol?: GroupProtocol;
  readonly commit: boolean;
  readonly readCommitted?: boolean;
  readonly decode?: boolean;
  readonly plainUnions?: boolean;
  readonly timeoutMs?: string;
  /** The properties of Kafka's console consumer. */
  readonly formatterProperty?: readonly string[];
}

/** The parsed options. */
interface ConsumeRequest {
  readonly from: LogPosition;
  readonly to: LogPosition | undefined;
  readonly maxRecords: number;
  /** The longest wait for a record. */
  readonly timeoutMs: number;
  readonly format: RecordFormat;
  readonly isWanted: (record: ConsumedRecord) => boolean;
  readonly options: Options;
  /** Undefined without a Schema Registry. */
  readonly decoder?: RecordDecoder | undefined;
}

const DEFAULT_FORMAT = '%v\\n';
const WIDE_FORMAT = '%t\\t%p\\t%o\\t%d{iso}\\t%k\\t%v\\n';
const POLL_MS = 1_000;
const MAX_POLL_RECORDS = 1_000;

export const consume: Action<[topics: string[]], Options> = async (context, [topics], options) => {
  const printed = await printRecords(context, topics, options);
  return failed(printed) ? printed : undefined;
};

/** @returns their number */
export async function printRecords(
  context: CommandContext,
  named: readonly string[],
  options: Options,
): Promise<number | Failure> {
  const topics = [...new Set(named)];
  const request = parseOptions(context, topics, options);
  if (failed(request)) return request;
  const settings = await context.settings();
  if (failed(settings)) return settings;
  const decodes = options.decode === true || (settings.registry.schemaRegistryUrl?.length ?? 0) > 0;
  if (options.plainUnions === true && !decodes)
    return new Misuse('--plain-unions needs a schema registry: add --decode, or -X schema.registry.url=URL');
  if (options.readCommitted === true) settings.consumer.isolationLevel = 'read_committed';
  if (settings.groupId !== undefined && options.group === undefined)
    context.note('odradek: group.id has no effect here. To read as a member of the group, add -g');
  const client = await context.connect();
  if (failed(client)) return client;
  const decoder = decodes ? await openDecoder(context, client, options) : undefined;
  if (failed(decoder)) return decoder;
  const open =
    options.share !== undefined ? openShare : options.group !== undefined ? openGroup : openPartitions;
  const source = await open(client, topics, { settings, request });
  if (options.share !== undefined && !failed(source)) {
    context.note(
      'A new share group reads only new records, unless its setting share.auto.offset.reset is earliest.',
    );
  }
  if (failed(source)) return source;
  context.handleInterrupts();
  void context.interrupted.then(() => source.interrupt());
  let replaced: Failure | undefined;
  void client.replaced.then(failure => {
    replaced = failure;
    source.interrupt();
    client.close();
  });
  const printed = await readAll(context, source, { ...request, decoder }).finally(() => decoder?.close());
  const closed = await source.close();
  return replaced ?? (failed(closed) && !failed(printed) ? closed : printed);
}

async function openDecoder(
  context: CommandContext,
  { ports }: ClusterClient,
  { plainUnions }: Options,
): Promise<RecordDecoder | Failure> {
  const { RegistryApi } = await import('../schema/registry_api.ts');
  const { RecordDecoder } = await import('../records/record_decoder.ts');
  const api = await RegistryApi.forRecords(context);
  if (failed(api)) return api;
  const unions = plainUnions === true ? 'plain' : 'wrapped';
  return new RecordDecoder(api.schemas, ports.clock, unions, text => context.note(text));
}

function parseOptions(
  context: CommandContext,
  topics: readonly string[],
  options: Options,
): ConsumeRequest | Misuse {
  const { count, group, partition, to } = options;
  const choices = [group, partition, to, options.exitAtEnd, options.readCommitted, options.filter[0]];
  if (options.share !== undefined && [options.from, ...choices].some(each => each !== undefined)) {
    return new Misuse(
      '--share cannot be combined with -g, -p, -e, --from, --to, --filter or --read-committed: the group chooses the records',
    );
  }
  if (options.share !== undefined && !options.commit) {
    return new Misuse(
      '--share accepts the records that it prints: to only look, leave out --share and --no-commit',
    );
  }
  if (group !== undefined && (partition !== undefined || to !== undefined)) {
    return new Misuse('-g cannot be combined with -p or --to: a group distributes the partitions itself');
  }
  if (group === undefined && !options.commit) return new Misuse('--no-commit needs a group (-g)');
  if (group === undefined && options.groupProtocol !== undefined) {
    return new Misuse('--group-protocol needs a group (-g)');
  }
  if (partition !== undefined && topics.length > 1) return new Misuse('-p can only be used with one topic');
  const nowMs = Date.now();
  const from = parsePosition(options.from ?? 'start', nowMs);
  if (failed(from)) return from;
  const end = to === undefined ? undefined : parsePosition(to, nowMs);
  if (failed(end)) return end;
  const maxRecords = count === undefined ? Infinity : parseCount(count, '-n');
  if (failed(maxRecords)) return maxRecords;
  const timeoutMs =
    options.timeoutMs === undefined ? Infinity : parseCount(options.timeoutMs, '--timeout-ms', 0);
  if (failed(timeoutMs)) return timeoutMs;
  const defaultFormat = context.output.format === 'wide' ? WIDE_FORMAT : DEFAULT_FORMAT;
  const { formatterProperty } = options;
  if (formatterProperty !== undefined && options.format !== undefined)
    return new Misuse('--formatter-property cannot be combined with -f');
  const format =
    formatterProperty === undefined
      ? parseRecordFormat(options.format ?? defaultFormat)
      : messageFormatter(formatterProperty);
  if (failed(format)) return format;
  const filters = options.filter.map(parseFilter);
  const wrong = filters.find(filter => filter instanceof Misuse);
  if (wrong instanceof Misuse) return wrong;
  const isWanted = (record: ConsumedRecord) =>
    (filters as ((each: ConsumedRecord) => boolean)[]).every(filter => filter(record));
  return { from, to: end, maxRecords, timeoutMs, format, isWanted, options };
}

/** Reads the records for the command, with or without a group. */
interface Source {
  poll(options: PollOptions): Promise<ConsumedRecord[] | Failure>;
  /** Whether all requested records were read. */
  isAtEnd(): boolean;
  /** Whether the record is before the position of `--to`. */
  isWithin(record: ConsumedRecord): boolean;
  interrupt(): void;
  close(): Promise<unknown>;
}

interface Opening {
  readonly settings: ClientSettings;
  readonly request: ConsumeRequest;
}

async function openPartitions(
  client: ClusterClient,
  topics: readonly string[],
  { settings, request }: Opening,
): Promise<Source | Failure> {
  const found = await findTopics(client, topics);
  if (failed(found)) return found;
  const partitions: TopicPartition[] = [];
  for (const topic of found) {
    const chosen = choosePartitions(topic, request.options.partition);
    if (failed(chosen)) return chosen;
    partitions.push(...chosen);
  }
  const bounds = await findBounds(client, partitions, settings.consumer.isolationLevel);
  if (failed(bounds)) return bounds;
  const starts = await resolvePosition(client, request.from, bounds);
  if (failed(starts)) return starts;
  const to = request.to ?? (request.options.exitAtEnd === true ? ({ kind: 'latest' } as const) : undefined);
  const ends = to === undefined ? undefined : await findEnds(client, to, bounds);
  if (failed(ends)) return ends;
  const consumer = new Consumer(client, { offsetReset: 'earliest', ...settings.consumer });
  const endOffsets = new Map(partitions.map((target, index) => [partitionKey(target), ends?.[index]]));
  // Does not fetch partitions that have no records to read.
  const assignments = partitions.map((target, index) => ({ ...target, start: { offset: starts[index]! } }));
  consumer.assign(assignments.filter((_, index) => ends === undefined || starts[index]! < ends[index]!));
  let isInterrupted = false;
  return {
    poll: options => consumer.poll(options),
    isWithin: record => record.offset < (endOffsets.get(partitionKey(record)) ?? record.offset + 1n),
    isAtEnd: () => {
      if (ends === undefined) return isInterrupted;
      const open = consumer.assignment.filter(target => {
        const position = consumer.position(target);
        return position === undefined || position < endOffsets.get(partitionKey(target))!;
      });
      if (open.length < consumer.assignment.length) consumer.assign(open);
      return isInterrupted || open.length === 0;
    },
    interrupt: () => {
      isInterrupted = true;
      consumer.wake();
    },
    close: async () => consumer.close(),
  };
}

/** Finds where to end in each partition. An offset may be after the current end, so new records are waited for. */
async function findEnds(
  client: ClusterClient,
  to: LogPosition,
  bounds: readonly PartitionBounds[],
): Promise<Offset[] | Failure> {
  if (to.kind === 'offset') return bounds.map(() => asOffset(to.offset));
  return await resolvePosition(client, to, bounds);
}

async function openGroup(
  client: ClusterClient,
  topics: readonly string[],
  { settings, request }: Opening,
): Promise<Source | Failure> {
  const found = await findTopics(client, topics);
  if (failed(found)) return found;
  const { from, options } = request;
  if (from.kind !== 'earliest' && from.kind !== 'latest') {
    return new Misuse(
      'With -g, --from can only be start or end, and applies to partitions without a committed offset. "odradek group seek NAME --to start" moves a group',
    );
  }
  const consumer = new GroupConsumer(client, {
    commitsByItself: options.commit,
    ...settings.group,
    ...(options.groupProtocol !== undefined && { protocol: options.groupProtocol }),
    groupId: options.group!,
    topics,
    consumer: { offsetReset: from.kind, ...settings.consumer },
  });
  let isInterrupted = false;
  return {
    poll: pollOptions => consumer.poll(pollOptions),
    isWithin: () => true,
    isAtEnd: () => {
      if (options.exitAtEnd !== true) return isInterrupted;
      const { assignment } = consumer;
      const isDone = assignment.every(target => {
        const [position, end] = [consumer.consumer.position(target), consumer.consumer.endOffset(target)];
        return position !== undefined && end !== undefined && position >= end;
      });
      return isInterrupted || (assignment.length > 0 && isDone);
    },
    interrupt: () => {
      isInterrupted = true;
      consumer.consumer.wake();
    },
    close: () => consumer.close(),
  };
}

async function openShare(
  client: ClusterClient,
  topics: readonly string[],
  { request }: Opening,
): Promise<Source | Failure> {
  const found = await findTopics(client, topics);
  if (failed(found)) return found;
  const consumer = new ShareConsumer(client, request.options.share!, topics);
  let isInterrupted = false;
  return {
    poll: ({ maxRecords = MAX_POLL_RECORDS }) => consumer.poll(maxRecords),
    isWithin: () => true,
    isAtEnd: () => isInterrupted,
    interrupt: () => {
      isInterrupted = true;
    },
    close: () => consumer.close(),
  };
}

async function readAll(
  context: CommandContext,
  source: Source,
  request: ConsumeRequest,
): Promise<number | Failure> {
  let shown = 0;
  let endMs = performance.now() + request.timeoutMs;
  while (shown < request.maxRecords && !source.isAtEnd()) {
    // With a filter, more records may have to be read than shown. Without one, a group must not commit records that are
    // not shown.
    const left = request.options.filter.length > 0 ? MAX_POLL_RECORDS : request.maxRecords - shown;
    const timeoutMs = Math.max(0, Math.min(POLL_MS, Math.ceil(endMs - performance.now())));
    const records = await source.poll({ timeoutMs, maxRecords: Math.min(MAX_POLL_RECORDS, left) });
    if (failed(records)) return records;
    const readable = (await request.decoder?.decode(records)) ?? records;
    const wanted = readable
      .filter(record => source.isWithin(record) && request.isWanted(record))
      .slice(0, request.maxRecords - shown);
    await show(context, wanted, { request, before: shown });
    shown += wanted.length;
    if (records.length > 0) endMs = performance.now() + request.timeoutMs;
    else if (performance.now() >= endMs) break;
  }
  return shown;
}

async function show(
  { output }: CommandContext,
  records: readonly ConsumedRecord[],
  { before, request }: { readonly request: ConsumeRequest; readonly before: number },
): Promise<void> {
  let number = before;
  // --format takes precedence over --output.
  if ((request.options.format ?? request.options.formatterProperty) !== undefined || !output.isForPrograms) {
    if (records.length === 0) return;
    await output.raw(Buffer.concat(records.map(record => request.format.format(record, ++number))));
    return;
  }
  await output.items(records, { data: recordData });
}
