import { counted } from '../../model/counted.ts';
import type { SingleLoss } from '../../monitor/single_losses.ts';
import { table, text } from '../output/blocks.ts';
import type { Output } from '../output/output.ts';
import { formatCount } from '../output/units.ts';
import type { DrillRun, StepResult } from './drill_run.ts';

/** Lines are printed as the steps end, so the columns have fixed widths. */
const STEP_WIDTH = 26;
const FIGURES = ['RECORDS', ' WAITED', 'LOST', 'DUPLICATED'];

function line(step: string, figures: readonly string[], health: string): string {
  const aligned = figures.map((figure, index) => figure.padStart(FIGURES[index]!.length));
  return `${[step.padEnd(STEP_WIDTH), ...aligned, health].join('  ')}\n`;
}

/** Makes the function that prints each step's line for people. */
export function stepPrinter(output: Output): (result: StepResult) => Promise<void> {
  const { paint } = output;
  const paints = { green: paint.good, yellow: paint.warning, red: paint.bad };
  let header = line('STEP', FIGURES, 'HEALTH');
  return async ({ step, acknowledged, waitedMs, lost, duplicated, health }) => {
    if (output.isForPrograms) return;
    const figures = [
      formatCount(acknowledged),
      `${(waitedMs / 1_000).toFixed(2)} s`,
      formatCount(lost),
      formatCount(duplicated),
    ];
    await output.raw(
      header + line(step, figures, health.map(state => paints[state](state)).join(', ') || 'unknown'),
    );
    header = '';
  };
}

interface Findings {
  readonly singleLosses: readonly SingleLoss[];
  readonly caveats: readonly string[];
}

export async function showVerdict(
  output: Output,
  { hasPassed, results }: DrillRun,
  findings?: Findings,
): Promise<void> {
  const { paint } = output;
  const records = results.reduce((sum, { acknowledged }) => sum + acknowledged, 0);
  const verdict = hasPassed
    ? `${paint.good('Passed')}: ${counted(records, 'acknowledged record')}, none lost, none duplicated.`
    : results
        .flatMap(({ step, broken }) => broken.map(each => `${paint.bad('Failed')} at "${step}": ${each}`))
        .join('\n');
  const blocks = [text(`\n${verdict}`)];
  if (findings !== undefined) {
    blocks.push(
      table(
        [
          { header: 'KIND', value: loss => loss.kind },
          { header: 'NAME', value: loss => loss.name },
          { header: 'NODES', value: loss => loss.nodes },
          { header: 'CAN BE LOST', value: loss => (loss.canBeLost ? paint.good('yes') : paint.bad('no')) },
          {
            header: 'WHY NOT',
            value: loss => loss.reasons.join('; ') || null,
            isOptional: true,
            hasSentences: true,
          },
        ],
        findings.singleLosses,
        { empty: 'No nodes' },
      ),
      ...findings.caveats.map(text),
    );
  }
  await output.show({ passed: hasPassed, steps: results, ...findings }, ...blocks);
}
