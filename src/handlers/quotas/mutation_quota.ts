import type { ChargeMutations } from '../../controller/topics/mutation_charge.ts';
import { Errors } from '../../model/error_codes.ts';
import { Failure, failed } from '../../model/failure.ts';
import type { ControllerNode } from '../controller_channel.ts';
import type { RequestContext } from '../request_context.ts';

interface MutationRequest {
  readonly context: RequestContext;
  /** From this version on, a client above its quota is refused. Before, it is only throttled afterwards. */
  readonly strictSince: number;
}

/** Handles a request that creates or deletes partitions, as far as the client's quota allows. */
export async function withMutationQuota<Response extends { readonly throttleTimeMs?: number | undefined }>(
  { quotas }: ControllerNode,
  { context, strictSince }: MutationRequest,
  decide: (charge: ChargeMutations) => Promise<Response | Failure>,
): Promise<Response | Failure> {
  let throttleTimeMs = 0;
  const charge: ChargeMutations = partitions => {
    const debtMs = context.apiVersion >= strictSince ? quotas.mutationDebtMs(context) : 0;
    if (debtMs > 0) {
      throttleTimeMs = Math.max(throttleTimeMs, debtMs);
      const text = `The client has created and deleted more partitions than controller_mutation_rate allows: try again in ${debtMs} ms`;
      return new Failure(Errors.THROTTLING_QUOTA_EXCEEDED, text);
    }
    throttleTimeMs = Math.max(throttleTimeMs, quotas.mutated(partitions, context));
    return undefined;
  };
  const response = await decide(charge);
  return failed(response) || throttleTimeMs === 0 ? response : { ...response, throttleTimeMs };
}
