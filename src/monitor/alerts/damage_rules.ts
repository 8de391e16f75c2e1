import { lossPath } from '../../log/damage/damage_files.ts';
import { offsetsText } from '../../log/files/holes.ts';
import type { Partition } from '../../replica/partition.ts';
import type { Finding } from './alert.ts';
import type { Rule } from './rule.ts';
import { shellWord } from './shell_word.ts';

/** A node has an alert for each of this many damaged replicas, and counts the others. */
const MAX_NAMED_REPLICAS = 20;

/** The first damaged place of a replica. */
export interface DamagedReplica {
  readonly topic: string;
  readonly partition: number;
  readonly logDirectory: string;
  readonly isLeader: boolean;
  /** `offsets 7 to 9` */
  readonly offsets: string;
  /** The file with the bytes of lost records; undefined while readers wait for a repair. */
  readonly lostFile: string | undefined;
}

export function damagedReplicas(partitions: Iterable<Partition>): DamagedReplica[] {
  const found: DamagedReplica[] = [];
  for (const { log, topic, index, isLeader } of partitions) {
    if (log === undefined || !log.damage.needsCare) continue;
    const { damage, directory } = log;
    const waiting = damage.places.find(({ state }) => state !== 'skipped')?.hole;
    const first = waiting ?? damage.losses[0];
    if (first === undefined) continue;
    found.push({
      topic,
      partition: index,
      logDirectory: directory.slice(0, directory.lastIndexOf('/')),
      isLeader,
      offsets: offsetsText(first),
      lostFile: waiting === undefined ? lossPath(directory, first) : undefined,
    });
  }
  return found;
}

export const DAMAGE_RULES: readonly Rule<{
  readonly nodeId: number;
  readonly damagedReplicas: readonly DamagedReplica[];
}>[] = [
  {
    name: 'DamagedRecords',
    setting: 'damaged.records',
    health: 'yellow',
    find: ({ nodeId, damagedReplicas }) => ({
      first: damagedReplicas
        .toSorted((left, right) => Number(stopsReaders(right)) - Number(stopsReaders(left)))
        .slice(0, MAX_NAMED_REPLICAS)
        .map(replica => findingOf(nodeId, replica)),
      more: Math.max(0, damagedReplicas.length - MAX_NAMED_REPLICAS),
    }),
  },
];

function stopsReaders({ isLeader, lostFile }: DamagedReplica): boolean {
  return isLeader && lostFile === undefined;
}

function findingOf(nodeId: number, replica: DamagedReplica): Finding {
  const { topic, partition, logDirectory, offsets, lostFile } = replica;
  const state =
    lostFile === undefined
      ? 'Readers of this replica wait there until another replica gives the records: start the brokers of the other replicas.'
      : `No other replica has given the records, so readers miss them. Check the disk; to accept the loss, remove ${lostFile}.`;
  return {
    labels: { broker: String(nodeId), logDirectory, topic, partition: String(partition) },
    value: 1,
    summary: `${topic}-${partition} is damaged at ${offsets} in ${logDirectory} of node ${nodeId}. ${state}`,
    command: `odradek topic describe ${shellWord(topic)}`,
    health: stopsReaders(replica) ? 'red' : 'yellow',
  };
}
