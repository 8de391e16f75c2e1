import type { ClusterClient } from '../../src/client/cluster_client.ts';
import { orThrow } from '../../src/model/failure.ts';
import { answerIn, carrierOf } from '../../src/peers/calls/call_codec.ts';
import type { Call, CallFamily } from '../../src/peers/calls/call_family.ts';

/** Sends any private call to a broker, also one that only nodes should send. */
export async function sendCall<Family extends CallFamily>(
  client: ClusterClient,
  family: Family,
  call: Call<Family>,
) {
  return answerIn(family, await client.request('any', family.carrier.api, orThrow(carrierOf(family, call))));
}
