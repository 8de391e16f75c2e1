import { counted } from '../../model/counted.ts';
import { Errors } from '../../model/error_codes.ts';
import { type Failure, failed } from '../../model/failure.ts';
import { firstSentence } from '../../model/first_sentence.ts';
import { rackSurvivalText, survivalText } from '../../model/survival_text.ts';
import { wait } from '../../model/wait.ts';
import { partitionHealth } from '../../monitor/partition_health.ts';
import { type Health, type HealthFacts, judgeHealth } from '../cluster/health_verdict.ts';
import { readHealthFacts } from '../cluster/read_health.ts';
import type { CommandContext } from '../command_context.ts';
import { ExitCode, Misuse } from '../exit_codes.ts';
import { facts as factsBlock, text } from '../output/blocks.ts';
import type { Action } from '../run_action.ts';

interface Options {
  readonly watch?: boolean;
  readonly exitWhenHealthy?: boolean;
}

const WATCH_MS = 1_000;

export const clusterHealth: Action<[], Options> = async (context, _args, options) => {
  const { exitWhenHealthy = false, watch = false } = options;
  if (exitWhenHealthy && !watch) return new Misuse('--exit-when-healthy needs --watch');
  const client = await context.connect();
  if (failed(client)) return client;
  context.handleInterrupts();
  let isInterrupted = false;
  void context.interrupted.then(() => {
    isInterrupted = true;
  });
  let before = '';
  for (;;) {
    const found = await readHealthFacts(client);
    if (failed(found) && (!watch || found.code === Errors.CLUSTER_AUTHORIZATION_FAILED)) return found;
    const health: Health = failed(found)
      ? { verdict: 'red', reasons: [{ verdict: 'red', what: 'NoAnswer', text: found.message }], survives: 0 }
      : judgeHealth(found);
    const shown = JSON.stringify(health);
    if (shown !== before) await show(context, health, found);
    before = shown;
    const isDone = !watch || isInterrupted || (exitWhenHealthy && health.verdict === 'green');
    if (isDone) return health.verdict === 'green' ? ExitCode.ok : ExitCode.unhealthy;
    await Promise.race([wait(client.ports.clock, WATCH_MS), context.interrupted]);
  }
};

async function show(
  { output }: CommandContext,
  { racks, reasons, survives, verdict }: Health,
  facts: HealthFacts | Failure,
): Promise<void> {
  const { paint } = output;
  const paints = { green: paint.good, yellow: paint.warning, red: paint.bad };
  const line = (reason: Health['reasons'][number]) =>
    reason.causedBy === undefined
      ? `${paints[reason.verdict](reason.verdict)}: ${reason.text}`
      : `  - ${paints[reason.verdict](reason.verdict)}: ${firstSentence(reason.text)}`;
  const partitions = failed(facts) ? [] : facts.topics.flatMap(topic => topic.partitions);
  const health = partitions.map(partition => partitionHealth(partition, 1));
  const brokers = failed(facts) ? [] : facts.brokers;
  const summary = {
    brokers: brokers.length,
    brokersServing: brokers.filter(({ isFenced, isReachable }) => !isFenced && isReachable).length,
    topics: failed(facts) ? 0 : facts.topics.length,
    partitions: partitions.length,
    leaderless: health.filter(({ isOffline }) => isOffline).length,
    underReplicated: health.filter(({ isUnderReplicated }) => isUnderReplicated).length,
  };
  // Without a controller, brokers keep reporting the leaders and in-sync replicas that they knew last.
  const isStale = failed(facts) || !facts.hasActiveController;
  const machines = isStale ? null : survives;
  await output.show(
    { verdict, ...summary, survives, ...(racks && { racks }), ...(isStale && { isStale }), reasons },
    factsBlock([
      ['Health', paints[verdict](verdict)],
      ['Brokers', failed(facts) ? 'unknown' : `${summary.brokersServing} of ${summary.brokers} serve`],
      [
        'Partitions',
        failed(facts) ? 'unknown' : `${summary.partitions} in ${counted(summary.topics, 'topic')}`,
      ],
      ['Without a leader', isStale ? 'unknown' : summary.leaderless],
      ['Under-replicated', isStale ? 'unknown' : summary.underReplicated],
      ['Can still lose', survivalText(machines) + rackSurvivalText(machines, racks)],
    ]),
    ...(reasons.length === 0 ? [] : [text(reasons.map(line).join('\n'))]),
  );
}
