import type { Finding } from './errand.ts';
import { isInvalidBatch, isOfTransactionInDoubt } from './exemptions.ts';
import { ALERTED_MS } from './single_trial.ts';
import type { ActionTrial } from './trial.ts';
import type { TrialScene } from './trial_scene.ts';

/**
 * The verdict for a torn copy, whose folders mix the segments from before and after a compaction or a deletion. No file may show
 * that, so a single node can lack records without a report, and its transactions are in doubt. Otherwise it serves, and no record is
 * wrong. Clients don't notice the torn copy of a follower. A recreated topic only has to have valid batches.
 * @throws the first violation
 */
export async function judgeTornCopy(scene: TrialScene, { interlude, shape }: ActionTrial): Promise<void> {
  const { cluster, victims } = scene;
  const isFatal = (finding: Finding) => {
    const { kind, text, topics } = finding;
    if (interlude === 'recreated' && cluster.named('plain').includes(topics[0]!))
      return isInvalidBatch(finding);
    if (shape !== 'single') return true;
    if (cluster.named('payments').includes(topics[0]!)) return !isOfTransactionInDoubt(finding);
    // The topics share a producer, which the recreated topic may hold up.
    const isHeldUp = interlude === 'recreated' && text.startsWith('writing');
    return kind === 'wrong' || (kind === 'unavailable' && !isHeldUp);
  };
  await cluster.start(victims);
  await cluster.sleep(ALERTED_MS);
  for (const visit of [{ writes: true }, { reads: 'thoroughly' }] as const) {
    const finding = (await scene.visit(visit, { isFatal })).find(isFatal);
    if (finding !== undefined) throw new Error(`After the restart, ${finding.kind}: ${finding.text}`);
  }
}
