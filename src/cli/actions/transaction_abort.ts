import {
  abortHanging,
  abortTransaction,
  describeOpen,
  findHanging,
} from '../../client/admin/transactions.ts';
import type { ClusterClient } from '../../client/cluster_client.ts';
import { type Failure, failed } from '../../model/failure.ts';
import { partitionsOf } from '../cluster/find_topics.ts';
import { Misuse } from '../exit_codes.ts';
import type { Action } from '../run_action.ts';
import { reportOutcomes, reportProposal } from './report_outcomes.ts';

interface Options {
  readonly partition?: string;
  readonly producer?: string;
  readonly execute?: boolean;
}

export const transactionAbort: Action<[id: string | undefined], Options> = async (context, [id], options) => {
  const { execute = false, partition, producer } = options;
  const isHanging = partition !== undefined || producer !== undefined;
  if ((id === undefined) !== isHanging || (partition === undefined) !== (producer === undefined)) {
    return new Misuse('Pass a transactional id, or, for a hanging transaction, --partition and --producer');
  }
  if (producer !== undefined && !/^\d+$/.test(producer)) return new Misuse('--producer must be a number');
  const client = await context.connect();
  if (failed(client)) return client;
  const outcome = isHanging
    ? await hanging(client, { partition: partition!, producer: BigInt(producer!), execute })
    : {
        name: id!,
        failure: failureOf(await (execute ? abortTransaction(client, id!) : describeOpen(client, id!))),
      };
  if (failed(outcome)) return outcome;
  const noun = 'transaction';
  if (execute) return await reportOutcomes(context, [outcome], { noun, done: 'aborted' });
  const nothingYet = 'Nothing was aborted yet';
  return await reportProposal(context, [outcome], { noun, done: 'would be aborted', nothingYet });
};

const failureOf = (found: unknown): Failure | undefined => (failed(found) ? found : undefined);

async function hanging(
  client: ClusterClient,
  { execute, partition, producer }: { partition: string; producer: bigint; execute: boolean },
) {
  const targets = await partitionsOf(client, [partition]);
  if (failed(targets)) return targets;
  const [target] = targets;
  if (target === undefined || targets.length > 1)
    return new Misuse('--partition must be one partition, such as events:0');
  const name = `${target.topic}:${target.partition}, producer ${producer}`;
  const found = await (execute ? abortHanging : findHanging)(client, target, producer);
  return { name, failure: failureOf(found) };
}
