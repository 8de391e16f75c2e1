import { importBatches } from '../../imports/import_batches.ts';
import { sealLog } from '../../imports/seal_log.ts';
import type { ImportAnswer, ImportRequest } from '../../messages/imports/import_calls.ts';
import { findIncapableNode } from '../../metadata/capabilities.ts';
import { lastImportOf } from '../../metadata/topic_import.ts';
import { Errors } from '../../model/error_codes.ts';
import { Failure, failed } from '../../model/failure.ts';
import { chunksOf } from '../../model/tasks/in_chunks.ts';
import { IMPORT_CALLS } from '../../peers/calls/import_calls.ts';
import { auditChanges } from '../audit_changes.ts';
import type { Services } from '../broker_services.ts';
import { serveCalls } from '../calls/serve_calls.ts';
import { findPartition } from '../find_partition.ts';
import type { RequestContext } from '../request_context.ts';

type ImportUses = Services<'audit' | 'clock' | 'controller' | 'imports' | 'metadata' | 'replicas'>;

/** Each seal reads a batch, and keeps a file open until its fsync. */
const SEALS_AT_ONCE = 32;
const NO_BYTES = Buffer.alloc(0);

type Answer = Promise<ImportAnswer | Failure>;

export const SERVED_IMPORT_CALLS = serveCalls(IMPORT_CALLS, {
  async fromClients(call, context, services): Answer {
    switch (call.operation) {
      case 'list':
        return await list(services);
      case 'create':
        return await create(call, context, services);
      case 'append':
        return await append(call, services);
      case 'seal':
        return (await services.imports.seal(call)) ?? {};
      case 'addUsers':
        return await addUsers(call, context, services);
    }
  },
  toBrokers: (call, _context, services) => sealLogs(call, services),
  toController: (controller, call) => controller.changeImport(call),
});

async function list({ controller, metadata }: ImportUses): Answer {
  if (!(await controller.caughtUp()))
    return new Failure(Errors.REQUEST_TIMED_OUT, 'The broker cannot reach the controller');
  const { configs, topics } = metadata.image;
  const statuses = [...topics.all()].flatMap(({ name }) => {
    const status = lastImportOf(configs, name);
    return status === undefined ? [] : [{ topic: name, owner: status.owner, state: status.state }];
  });
  return { statuses };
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

async function addUsers(
  { users }: ImportRequest,
  context: RequestContext,
  { audit, imports }: ImportUses,
): Answer {
  const failure = await imports.addUsers(users);
  if (failure !== undefined) return failure;
  const resources = [...new Set(users.map(({ name }) => `User:${name}`))];
  auditChanges(audit, { context, subject: 'users', operation: 'RESTORE', resources });
  return {};
}

async function append(request: ImportRequest, services: ImportUses): Answer {
  const partition = findPartition(request.topic, request.index, services);
  if (failed(partition)) return partition;
  const [records = NO_BYTES] = request.records;
  const failure = await importBatches(partition, { ...request, records, isLast: request.endOffset > 0n });
  return failure ?? { endOffset: partition.log!.highWatermark };
}

async function sealLogs({ indexes, topic, topicId }: ImportRequest, services: ImportUses): Answer {
  const { clock, metadata } = services;
  const needsRecord =
    findIncapableNode(metadata.image.cluster, 'imports.boundaries', { voterIds: [] }) !== undefined;
  for (const some of chunksOf(indexes, SEALS_AT_ONCE)) {
    const seals = some.map(async index => {
      const partition = findPartition(topic, index, services);
      if (failed(partition)) return partition;
      return partition.topicId === topicId
        ? await sealLog(partition, { clock, needsRecord })
        : new Failure(Errors.INCONSISTENT_TOPIC_ID, `Topic ${topic} was deleted and created again`);
    });
    const failure = (await Promise.all(seals)).find(failed);
    if (failure !== undefined) return failure;
  }
  return {};
}
