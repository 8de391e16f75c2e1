import { failed } from '../../model/failure.ts';
import { MAX_RECORD_BYTES } from '../../model/limits.ts';
import { isInternalTopic } from '../../model/topic_name.ts';
import { readRecords } from '../../records/read_records.ts';
import { splitBatches } from '../../records/split_batches.ts';
import type { Partition } from '../../replica/partition.ts';
import { SimulatedFile } from '../simulated_file.ts';
import type { WorldNode } from '../world/world_node.ts';

/** A record or a marker. */
interface Entry {
  readonly offset: bigint;
  readonly kind: 'plain' | 'transactional' | 'commit' | 'abort';
  readonly producerId: bigint;
  readonly key: string;
  readonly value: string | undefined;
}

/** All entries that were ever committed in a partition, read before compaction or retention could remove them. */
interface History {
  readonly entries: Entry[];
  end: bigint;
}

/** The position of the type in the key of a marker; 1 is a commit. */
const MARKER_TYPE_AT = 3;

/**
 * Each replica of a user's topic with compaction or a size limit yields the last committed value of each key from its
 * log start on, and no other key. A replica is checked when it has caught up after a change of its segments.
 */
export class TableInvariants {
  readonly #fail: (text: string) => void;
  readonly #histories = new Map<string, History>();
  /** The segments of each replica at its last check. */
  readonly #checked = new WeakMap<Partition, string>();

  constructor(fail: (text: string) => void) {
    this.#fail = fail;
  }

  /** Runs after each event that has changed the offsets of a replica, and at the end of a run. */
  check(node: WorldNode, partition: Partition): void {
    const { config, log, name } = partition;
    const isTable = config.cleanupPolicy.compact || config.retentionBytes >= 0;
    if (!isTable || isInternalTopic(partition.topic) || log === undefined || log.isTruncating) return;
    const id = `${partition.topicId} ${partition.index}`;
    const history = this.#histories.get(id) ?? { entries: [], end: 0n };
    this.#histories.set(id, history);
    if (partition.isLeader && log.highWatermark > history.end) {
      history.entries.push(...storedEntries(node, partition, history.end)!);
      history.end = log.highWatermark;
    }
    // A damaged replica is checked after its repair.
    if (log.failure !== undefined || log.highWatermark !== history.end || log.damage.places.length > 0)
      return;
    const segments = `${log.truncationCount} ${log.segments.slice(0, -1).map(({ sizeBytes }) => sizeBytes)}`;
    if (this.#checked.get(partition) === segments) return;
    const start = config.cleanupPolicy.delete ? log.logStartOffset : 0n;
    const stored = storedEntries(node, partition, start);
    if (stored === undefined) return;
    this.#checked.set(partition, segments);
    const found = tableOf(stored);
    const expected = tableOf(history.entries.filter(({ offset }) => offset >= start));
    for (const key of new Set([...found.keys(), ...expected.keys()])) {
      if (found.get(key) === expected.get(key)) continue;
      this.#fail(
        `${name} at ${node.name} yields ${found.get(key) ?? 'nothing'} for ${key}; committed is ${expected.get(key) ?? 'nothing'}`,
      );
    }
  }
}

/** The entries in a replica's files from `start` to its high watermark; undefined while a file is being replaced. */
function storedEntries({ disk }: WorldNode, { log }: Partition, start: bigint): Entry[] | undefined {
  const entries: Entry[] = [];
  for (const segment of log!.segments) {
    if (segment.endOffset <= start || segment.sizeBytes === 0) continue;
    const file = disk.namespace.find(segment.file.path);
    if (!(file instanceof SimulatedFile)) return undefined;
    for (const batch of splitBatches(file.readAsWritten(segment.sizeBytes)).batches) {
      if (batch.lastOffset < start || batch.baseOffset >= log!.highWatermark) continue;
      const records = readRecords(batch, MAX_RECORD_BYTES);
      if (failed(records)) throw new Error(`Cannot read ${segment.file.path}: ${records}`);
      for (const { offset, key, value } of records) {
        let kind: Entry['kind'] = batch.isTransactional ? 'transactional' : 'plain';
        if (batch.isControl) kind = key![MARKER_TYPE_AT] === 1 ? 'commit' : 'abort';
        entries.push({
          offset,
          kind,
          producerId: batch.producerId,
          key: String(key),
          value: value?.toString(),
        });
      }
    }
  }
  return entries;
}

/** The last committed value of each key, and the start of each open transaction. */
function tableOf(entries: readonly Entry[]): Map<string, string | undefined> {
  const table = new Map<string, string | undefined>();
  const nextMarkers = new Map<bigint, Entry['kind']>();
  for (const { offset, kind, producerId, key, value } of entries.toReversed()) {
    if (kind === 'commit' || kind === 'abort') {
      nextMarkers.set(producerId, kind);
      continue;
    }
    const outcome = kind === 'plain' ? 'commit' : nextMarkers.get(producerId);
    if (outcome === undefined)
      table.set(`the open transaction of producer ${producerId}`, `offset ${offset}`);
    if (outcome === 'commit' && !table.has(key)) table.set(key, value && `"${value}" at ${offset}`);
  }
  return table;
}
