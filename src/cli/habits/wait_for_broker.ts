import type { ClusterClient } from '../../client/cluster_client.ts';
import { Errors } from '../../model/error_codes.ts';
import type { Failure } from '../../model/failure.ts';
import { wait } from '../../model/wait.ts';

/** The default of `default.api.timeout.ms` in Kafka's tools. */
const KAFKA_TIMEOUT_MS = 60_000;
const RETRY_MS = 250;

/** Connects as Kafka's tools do: refused connections are retried until the timeout. Failed authentication is not. */
export async function waitForBroker(
  client: ClusterClient,
  timeoutMs = KAFKA_TIMEOUT_MS,
): Promise<Failure | undefined> {
  const { clock, logger } = client.ports;
  const endMs = clock.monotonicMs() + timeoutMs;
  const leftMs = () => Math.ceil(endMs - clock.monotonicMs());
  for (let isFirst = true; ; isFirst = false) {
    const failure = await client.connect(Math.max(RETRY_MS, leftMs()));
    if (failure?.code !== Errors.NETWORK_EXCEPTION || leftMs() <= RETRY_MS) return failure;
    if (isFirst) logger.warn(`Waiting up to ${timeoutMs / 1000} s for a broker: ${failure.message}`);
    await wait(clock, RETRY_MS);
  }
}
