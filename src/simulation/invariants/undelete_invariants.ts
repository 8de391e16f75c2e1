import type { MetadataDelta } from '../../metadata/image/metadata_delta.ts';
import type { MetadataImage } from '../../metadata/image/metadata_image.ts';
import { asNodeId } from '../../model/ids.ts';
import type { World } from '../world/world.ts';
import type { Ledgers } from './ledger.ts';

/**
 * Checks each undeleted partition when the first node learns of it: if it counts as complete, it has all that was
 * committed before the deletion. Its in-sync replicas owe these records from then on, which is checked when they open
 * their logs.
 */
export function checkUndeletes(
  world: World,
  ledgers: Ledgers,
  delta: MetadataDelta,
  { configs }: MetadataImage,
): void {
  if (!configs.trash.hasUndeletes) return;
  for (const { topicId, topicName, index, after } of delta.partitions()) {
    const entry = configs.trash.originOf(topicId);
    if (entry === undefined || after === undefined || ledgers.find(topicId, index) !== undefined) continue;
    const { abortedTransactions, endOffset, inSync, problem } = entry.partitions[index]!;
    const ledger = ledgers.of(topicId, index, `${topicName}-${index}`);
    const origin = ledgers.find(entry.topicId, index);
    const committedEnd = origin?.committedEnd ?? 0n;
    // Flipped bits come back with the files, and are found and repaired like those of any log.
    for (const id of origin?.damaged ?? []) ledger.damaged.add(id);
    if (entry.kind === 'topic' && problem === '' && endOffset < committedEnd) {
      world.fail(`${ledger.name} is restored as complete up to ${endOffset}; committed was ${committedEnd}`);
    }
    for (const id of inSync) {
      const hasDisk = world.node(id).directoryIds.some(each => each === after.directoryOf(asNodeId(id)));
      if (hasDisk) ledger.durable.set(id, endOffset + BigInt(abortedTransactions));
      else ledger.lost.set(id, after.leaderEpoch);
    }
  }
}
