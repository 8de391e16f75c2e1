import type { Outcome } from '../../client/admin/answers.ts';
import { deleteTopics } from '../../client/admin/topics.ts';
import type { ClusterClient } from '../../client/cluster_client.ts';
import { Errors } from '../../model/error_codes.ts';
import { type Failure, failed } from '../../model/failure.ts';
import { noteIfFinal, noteUndo, noteUnpurged } from '../cluster/deletion_notes.ts';
import { findNames } from '../cluster/find_names.ts';
import { allTopics } from '../cluster/find_topics.ts';
import type { Action } from '../run_action.ts';
import { reportOutcomes, reportProposal } from './report_outcomes.ts';

interface Options {
  readonly ifExists?: boolean;
  readonly execute?: boolean;
  readonly purge?: boolean;
}

export const topicDelete: Action<[names: string[]], Options> = async (
  context,
  [names],
  { execute = false, ifExists = false, purge = false },
) => {
  const client = await context.connect();
  if (failed(client)) return client;
  if (!purge) await noteIfFinal(context, client, names[0]!);
  const deleted = await (execute ? deleteTopics(client, names, { purge }) : findAll(client, names));
  if (failed(deleted)) return deleted;
  const isMissing = ({ failure }: Outcome) => failure?.code === Errors.UNKNOWN_TOPIC_OR_PARTITION;
  if (!execute) {
    const due = ifExists ? deleted.filter(each => !isMissing(each)) : deleted;
    const nothingYet = 'Nothing was deleted yet';
    return await reportProposal(context, due, { noun: 'topic', done: 'would be deleted', nothingYet });
  }
  const outcomes = deleted.map(each =>
    ifExists && isMissing(each) ? { ...each, failure: undefined } : each,
  );
  const code = await reportOutcomes(context, outcomes, {
    noun: 'topic',
    done: ifExists ? 'is gone' : 'deleted',
  });
  if (purge) await noteUnpurged(context, client, names);
  else
    await noteUndo(
      context,
      client,
      deleted.filter(each => each.failure === undefined).map(each => each.name),
    );
  return code;
};

async function findAll(client: ClusterClient, names: readonly string[]): Promise<Outcome[] | Failure> {
  const topics = await allTopics(client);
  if (failed(topics)) return topics;
  return findNames(names, topics, { what: 'topic', missing: Errors.UNKNOWN_TOPIC_OR_PARTITION });
}
