/*
 * The time in which the planner plans for 20,000 partitions, with all its goals, and its longest step without a pause. The
 * replicas start on random brokers, racks are uneven, and sizes and traffic are skewed.
 */
import { planSteps } from '../../src/controller/placement/planner.ts';
import { drawLayout } from '../../test/support/drawn_layouts.ts';
import { describeMachine } from './runner/machine.ts';
import { benchmark } from './runner/options.ts';
import { rounded, rowPrinter } from './runner/table.ts';

const SHAPES = [
  { brokerCount: 6, rackCount: 3, topicCount: 1 },
  { brokerCount: 6, rackCount: 0, topicCount: 200 },
  { brokerCount: 30, rackCount: 3, topicCount: 2_000 },
  { brokerCount: 100, rackCount: 0, topicCount: 1 },
  { brokerCount: 100, rackCount: 2, topicCount: 200 },
  { brokerCount: 100, rackCount: 3, topicCount: 200 },
  { brokerCount: 100, rackCount: 3, topicCount: 20_000 },
];

benchmark('planner').parse();
const print = rowPrinter(7, 5, 13, 6, 7, 15);
print('brokers', 'racks', 'topics, up to', 'moves', 'seconds', 'longest step ms');
for (const shape of SHAPES) {
  const steps = planSteps({
    ...drawLayout(5, { ...shape, partitionCount: 20_000, isPlain: true }),
    upTo: 'load',
  });
  const startMs = performance.now();
  let longestMs = 0;
  for (let moves: number | undefined; moves === undefined; ) {
    const stepMs = performance.now();
    const step = steps.next();
    longestMs = Math.max(longestMs, performance.now() - stepMs);
    if (step.done !== true) continue;
    moves = step.value.moves.length;
    const counts = [shape.brokerCount, shape.rackCount, shape.topicCount, moves].map(String);
    print(...counts, rounded((performance.now() - startMs) / 1_000), rounded(longestMs));
  }
}
console.log(`\n${describeMachine()}`);
