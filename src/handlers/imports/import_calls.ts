import { importBatches } from '../../imports/import_batches.ts';
import { sealLog } from '../../imports/seal_log.ts';
import type { CreateTopics } from '../../messages/19_create_topics.ts';
import { type ImportAnswer, ImportRequest, ImportResponse } from '../../messages/imports/import_calls.ts';
import { lastImportOf } from '../../metadata/topic_import.ts';
import { Errors } from '../../model/error_codes.ts';
import { Failure, failed } from '../../model/failure.ts';
import { Pacer } from '../../model/pacer.ts';
import type { MessageInput } from '../../protocol/schema.ts';
import { decodeVersioned, encodeVersioned } from '../../protocol/stored.ts';
import type { Partition } from '../../replica/partition.ts';
import { auditChanges } from '../audit_changes.ts';
import { accessOf } from '../authorization/access.ts';
import type { Services } from '../broker_services.ts';
import { findPartition } from '../find_partition.ts';
import type { RequestContext } from '../request_context.ts';

export type ImportUses = Services<
  'audit' | 'authorizer' | 'clock' | 'controller' | 'imports' | 'metadata' | 'replicas'
>;

type Answer = Promise<ImportAnswer | Failure>;

/** Answers a call about imported topics (`messages/imports/import_calls.ts`). */
export async function handleImportCall(
  call: Buffer,
  context: RequestContext,
  services: ImportUses,
): Promise<MessageInput<typeof CreateTopics.response>> {
  const request = decodeVersioned(ImportRequest, call);
  const answer = failed(request) ? request : await answerTo(request.value, context, services);
  const value = failed(answer) ? { errorCode: answer.code, errorMessage: answer.message } : answer;
  return { topics: [], importAnswer: encodeVersioned(ImportResponse, 0, value) };
}

async function answerTo(request: ImportRequest, context: RequestContext, services: ImportUses): Answer {
  const isAtController = context.client.listenerKind === 'controller';
  const isFromNode = isAtController || request.operation === 'sealLogs';
  const denied = accessOf(context, services).check(isFromNode ? 'CLUSTER_ACTION Cluster' : 'ALTER Cluster');
  if (denied !== undefined) return denied;
  if (isAtController)
    return await services.controller.decideHere(({ controller }) => controller.changeImport(request));
  switch (request.operation) {
    case 'list':
      return await list(services);
    case 'create':
      return await create(request, context, services);
    case 'append':
      return await append(request, services);
    case 'seal':
      return (await services.imports.seal(request)) ?? {};
    case 'sealLogs':
      return await sealLogs(request, services);
    default:
      return new Failure(Errors.INVALID_REQUEST, 'A broker does not answer this call about imports');
  }
}

async function list({ controller, metadata }: ImportUses): Answer {
  if (!(await controller.caughtUp()))
    return new Failure(Errors.REQUEST_TIMED_OUT, 'The broker cannot reach the controller');
  const { configs, topics } = metadata.image;
  const marks = [...topics.all()].flatMap(({ name }) => {
    const mark = lastImportOf(configs, name);
    return mark === undefined ? [] : [{ topic: name, owner: mark.owner, state: mark.state }];
  });
  return { marks };
}

async function create(
  request: ImportRequest,
  context: RequestContext,
  { audit, imports }: ImportUses,
): Answer {
  const configs = new Map(request.configs.map(({ name, value }) => [name, value]));
  const failure = await imports.create({ ...request, configs });
  if (failure !== undefined) return failure;
  auditChanges(audit, {
    context,
    subject: 'topics',
    operation: 'RESTORE',
    resources: [`Topic:${request.topic}`],
  });
  return {};
}

async function append({ owner, parts }: ImportRequest, services: ImportUses): Answer {
  const ends = await writeEach(parts, services, async (partition, part) => {
    // The log caches what it appends, and must not keep the whole request in memory.
    const records = parts.length === 1 ? part.records : Buffer.from(part.records);
    const isLast = part.endOffset > 0n;
    return (
      (await importBatches(partition, { ...part, records, owner, isLast })) ?? partition.log!.highWatermark
    );
  });
  return {
    parts: ends.map(end =>
      failed(end)
        ? { errorCode: end.code, errorMessage: end.message, endOffset: -1n }
        : { errorCode: Errors.NONE, errorMessage: '', endOffset: end },
    ),
  };
}

async function sealLogs({ indexes, topic, topicId }: ImportRequest, services: ImportUses): Answer {
  const parts = indexes.map(index => ({ topic, index }));
  const results = await writeEach(parts, services, async partition =>
    partition.topicId === topicId
      ? await sealLog(partition, services.clock)
      : new Failure(Errors.INCONSISTENT_TOPIC_ID, `Topic ${topic} was deleted and created again`),
  );
  return results.find(failed) ?? {};
}

/** Starts a write to each partition in turn, and waits for all of them. */
async function writeEach<Part extends { readonly topic: string; readonly index: number }, Result>(
  parts: readonly Part[],
  services: ImportUses,
  write: (partition: Partition, part: Part) => Promise<Result | Failure>,
): Promise<(Result | Failure)[]> {
  const pacer = new Pacer(services.clock);
  const results: (Promise<Result | Failure> | Failure)[] = [];
  for (const part of parts) {
    const partition = findPartition(part.topic, part.index, services);
    if (!failed(partition)) await partition.log?.awaitFileBudget();
    results.push(failed(partition) ? partition : write(partition, part));
    if (pacer.step()) await pacer.rest();
  }
  return await Promise.all(results);
}
