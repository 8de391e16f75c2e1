/* Mistakes and disasters that leave files and metadata which only Odradek knows. */

import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { THIS_BUILD } from '../../harness/engines.ts';
import { withAdmin } from '../kafkajs/client.ts';
import type { Scenario } from '../support/program.ts';
import { until } from '../support/wait.ts';
import { doWork, type Work } from './work.ts';

const odradek = (...args: string[]) => promisify(execFile)(THIS_BUILD, args);

/**
 * Leaves a deleted topic and a deleted range in the trash.
 * @returns the work of a topic that was deleted and undeleted
 */
export async function fillTrash(scenario: Scenario, data: string): Promise<Work> {
  const work = (name: string) => doWork({ ...scenario, name: suffix => scenario.name(`${name}-${suffix}`) });
  const [deleted, undeleted] = await Promise.all([work('deleted'), work('restored')]);
  await withAdmin(scenario, async admin => {
    await admin.fetchTopicOffsets(deleted.topic);
    await admin.deleteTopicRecords({ topic: deleted.topic, partitions: [{ partition: 0, offset: '9' }] });
    await admin.deleteTopics({ topics: [deleted.topic, undeleted.topic] });
  });
  await odradek('topic', 'restore', undeleted.topic, '--bootstrap-server', scenario.bootstrap);
  for (const name of ['.trash', '.synced', '.reserve']) {
    await until(`a file ${name} exists`, () =>
      readdirSync(data, { recursive: true, encoding: 'utf8' }).some(path => path.endsWith(name)),
    );
  }
  return undeleted;
}

/** Recovers the stopped node in a folder, which is no voter without its identity. */
export async function recover(folder: string): Promise<void> {
  rmSync(join(folder, 'data1/meta.properties'));
  const { stdout } = await odradek('cluster', 'recover', '-c', join(folder, '1.properties'), '--execute');
  assert.match(stdout, /Recovered\./);
}
