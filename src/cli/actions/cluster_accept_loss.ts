import type { Outcome } from '../../client/admin/answers.ts';
import { acceptLoss, listLosses } from '../../client/admin/losses.ts';
import { partitionKey } from '../../client/topic_partition.ts';
import { failed } from '../../model/failure.ts';
import { groupBy } from '../../model/group_by.ts';
import { partitionsOf } from '../cluster/find_topics.ts';
import { noteMissesIn } from '../cluster/miss_notes.ts';
import { Misuse } from '../exit_codes.ts';
import type { Action } from '../run_action.ts';
import { reportOutcomes, reportProposal } from './report_outcomes.ts';

interface Options {
  readonly topic: readonly string[];
  readonly all?: boolean;
  readonly execute?: boolean;
}

export const clusterAcceptLoss: Action<[], Options> = async (
  context,
  _,
  { all = false, execute = false, topic },
) => {
  if (all === topic.length > 0) return new Misuse('Say whose losses to accept: either --topic, or --all');
  const client = await context.connect();
  if (failed(client)) return client;
  const named = all ? [] : await partitionsOf(client, topic);
  if (failed(named)) return named;
  const losses = await listLosses(client);
  if (failed(losses)) return losses;
  const keys = new Set(named.map(partitionKey));
  const chosen = losses.filter(loss => all || keys.has(partitionKey(loss)));
  const outcomes: Outcome[] = [];
  for (const [replica, ofReplica] of groupBy(
    chosen,
    loss => `${partitionKey(loss)} on broker ${loss.broker}`,
  )) {
    const name = `${replica}: ${ofReplica.map(({ offsets }) => offsets).join(', ')}`;
    outcomes.push({ name, failure: execute ? await acceptLoss(client, ofReplica[0]!) : undefined });
  }
  if (execute) await noteMissesIn(context, client, chosen);
  if (execute) return await reportOutcomes(context, outcomes, { noun: 'loss', done: 'accepted' });
  return await reportProposal(context, outcomes, {
    noun: 'loss',
    done: 'would be accepted',
    nothingYet: 'Nothing was accepted yet',
  });
};
