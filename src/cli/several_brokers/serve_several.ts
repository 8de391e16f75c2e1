import process from 'node:process';
import { NodeClock } from '../../io/node_clock.ts';
import { createNodeLogger, type LogLevel } from '../../io/node_logger.ts';
import { type Failure, failed } from '../../model/failure.ts';
import type { Configuration } from '../../settings/configuration.ts';
import { readConfiguration } from '../node/read_configuration.ts';
import type { ServeOptions } from '../node/serve_options.ts';
import { startBroker } from './broker_child.ts';
import { BrokerKeeper } from './broker_keeper.ts';
import { planBrokers } from './broker_plans.ts';

/**
 * Runs the brokers of num.brokers, each in a process of its own, until SIGTERM, SIGINT or a failed start.
 * @param hints for the log
 * @returns the exit code, or why the settings do not work for several brokers
 */
export async function serveSeveral(
  options: ServeOptions,
  configuration: Configuration,
  hints: readonly string[],
): Promise<number | readonly Failure[]> {
  const plans = planBrokers(configuration);
  if (failed(plans)) return [plans];
  for (const { overrides } of plans) {
    const own = readConfiguration({ ...options, override: [...options.override, ...overrides] }, process.env);
    if (Array.isArray(own)) return own;
  }
  const logger = await createNodeLogger({ level: options.logLevel as LogLevel });
  for (const hint of hints) logger.warn(hint, { brokerId: configuration.settings.nodeId });
  const keeper = new BrokerKeeper({
    plans,
    start: plan => startBroker(plan, argumentsOf(options, plan === plans[0])),
    clock: new NodeClock(),
    logger,
  });
  let signals = 0;
  for (const signal of ['SIGTERM', 'SIGINT'] as const) {
    process.on(signal, () => (signals++ === 0 ? keeper.stop() : keeper.kill()));
  }
  if (options.untilStdinEnds === true) process.stdin.on('close', () => keeper.stop()).resume();
  return await keeper.run();
}

/** The options of `serve` for the process of one broker. */
function argumentsOf({ config, hints, logLevel, override }: ServeOptions, isFirst: boolean): string[] {
  return [
    ...(config === undefined ? [] : ['--config', config]),
    ...override.flatMap(each => ['--override', each]),
    '--log-level',
    logLevel,
    ...(hints === true && isFirst ? ['--hints'] : []),
  ];
}
