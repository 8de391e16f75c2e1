import { fetchOffsets } from '../../client/group/group_offsets.ts';
import { partitionKey, type TopicPartition } from '../../client/topic_partition.ts';
import type { ReadLog, Site } from './site.ts';
import { EVENTS, FRAGILE, GROUP, PAYMENTS, type SiteLoad, TABLE } from './site_load.ts';

interface Switch {
  readonly from: Site;
  readonly to: Site;
  readonly load: SiteLoad;
  readonly isPlanned: boolean;
}

function demand(holds: boolean, text: string): void {
  if (!holds) throw new Error(text);
}

/** Compares both clusters after a switch, as their clients see them. @returns the number of records read */
export async function checkSwitch(done: Switch): Promise<number> {
  const { from, isPlanned, load, to } = done;
  let count = 0;
  const both = async (...args: Parameters<Site['read']>) => {
    const logs = await Promise.all([from.read(...args), to.read(...args)]);
    count += logs[0].values.size + logs[1].values.size;
    return logs;
  };
  const checkAcknowledged = (
    target: TopicPartition,
    values: readonly string[],
    [source, copy]: readonly [ReadLog, ReadLog],
  ) => {
    checkPrefix(target, source, copy);
    for (const [site, log] of isPlanned
      ? ([
          [from, source],
          [to, copy],
        ] as const)
      : ([[from, source]] as const)) {
      const read = new Set(log.values.values());
      for (const value of values)
        demand(
          read.has(value),
          `${partitionKey(target)} in the ${site.name} lacks the acknowledged record ${value}`,
        );
    }
  };
  const events = await both(EVENTS);
  checkAcknowledged(EVENTS, load.events, events);
  demand(
    !isPlanned || events[0].earliest === events[1].earliest,
    `events starts at ${events[0].earliest}, but its copy at ${events[1].earliest}`,
  );
  for (const target of PAYMENTS) {
    checkPrefix(target, ...(await both(target)));
    checkAcknowledged(target, load.payments, await both(target, 'read_committed'));
  }
  checkTable(await both(TABLE), isPlanned);
  checkNotSpliced(...(await both(FRAGILE)));
  await checkGroup(done, events[1]);
  const [before, after] = [from, to].map(({ client }) => client.metadata.partition(EVENTS)!.leaderEpoch);
  demand(after! > before!, `The leader epoch of events went from ${before} to ${after}`);
  return count;
}

/** The copy has the source's records at their offsets, without a hole. */
function checkPrefix(target: TopicPartition, source: ReadLog, copy: ReadLog): void {
  const last = [...copy.values.keys()].at(-1) ?? -1n;
  for (let offset: bigint = source.earliest; offset <= last; offset++) {
    const [original, copied] = [source.values.get(offset), copy.values.get(offset)];
    demand(
      original === copied,
      `${partitionKey(target)} has ${original} at offset ${offset}, but its copy has ${copied}`,
    );
  }
}

function checkTable([source, copy]: readonly [ReadLog, ReadLog], isPlanned: boolean): void {
  for (const [offset, value] of copy.values)
    demand((source.values.get(offset) ?? value) === value, `table and its copy differ at offset ${offset}`);
  const latest = ({ values }: ReadLog) =>
    [...new Map(Array.from(values.values(), value => [value[0], value])).values()].sort().join();
  demand(
    !isPlanned || latest(source) === latest(copy),
    `table has ${latest(source)}, but its copy has ${latest(copy)}`,
  );
}

/** A copy with records that the source has lost must not go on with the source's later ones. */
function checkNotSpliced(source: ReadLog, copy: ReadLog): void {
  let lost: bigint | undefined;
  for (const [offset, value] of copy.values) {
    if (source.values.get(offset) !== value) lost ??= offset;
    else
      demand(lost === undefined, `fragile diverged at offset ${lost}, but offset ${offset} was still copied`);
  }
}

async function checkGroup({ from, isPlanned, load, to }: Switch, copy: ReadLog): Promise<void> {
  const offsetAt = async (site: Site) =>
    (await site.insist(client => fetchOffsets(client, GROUP, 'all'))).get(partitionKey(EVENTS))?.offset;
  const [original, copied] = [await offsetAt(from), await offsetAt(to)];
  demand(
    (copied ?? 0n) <= copy.latest,
    `The group is at offset ${copied}, and would skip new records from ${copy.latest} on`,
  );
  // A commit that the network has held back may reach the source after the switch.
  demand(
    !isPlanned || copied === original || copied === load.groupOffset,
    `The group was at offset ${original}, and goes on at ${copied}`,
  );
}
