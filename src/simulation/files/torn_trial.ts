import type { Finding } from './errand.ts';
import { ALERTED_MS } from './single_trial.ts';
import type { TrialScene } from './trial_scene.ts';

/**
 * The verdict for a torn copy, whose folders mix the segments from before and after a compaction or a deletion. No file may show
 * that, so records can be missing without a report. But the node serves, and sends only valid batches.
 * @throws the first violation
 */
export async function judgeTornCopy(scene: TrialScene): Promise<void> {
  const { cluster, victims } = scene;
  const isFatal = ({ kind, text }: Finding) => kind === 'wrong' && /checksum|no records/.test(text);
  await cluster.start(victims);
  await cluster.sleep(ALERTED_MS);
  for (const visit of [{ writes: true }, { reads: 'thoroughly' }] as const) {
    const finding = (await scene.visit(visit, { isFatal })).find(isFatal);
    if (finding !== undefined) throw new Error(`After the restart, wrong: ${finding.text}`);
  }
}
