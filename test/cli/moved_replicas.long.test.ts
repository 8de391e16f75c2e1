import assert from 'node:assert/strict';
import { test } from 'node:test';
import { AlterReplicaLogDirs } from '../../src/messages/34_alter_replica_log_dirs.ts';
import { DescribeLogDirs } from '../../src/messages/35_describe_log_dirs.ts';
import { Errors } from '../../src/model/error_codes.ts';
import { type Send, Workplace } from '../support/node_process.ts';
import { createTopic, NumberedLoad } from '../support/numbered_load.ts';
import { until } from '../support/until.ts';

const PARTITIONS = [0, 1, 2];

/** Returns the directories of the topic's replicas, with a sign for those that are being moved. */
async function places(send: Send): Promise<string[]> {
  const { results } = await send(DescribeLogDirs, { topics: [{ topic: 'events', partitions: PARTITIONS }] });
  return results.flatMap(({ logDir, topics }) =>
    topics.flatMap(({ partitions }) =>
      partitions.map(({ isFutureKey }) => (isFutureKey ? `${logDir} (future)` : logDir)),
    ),
  );
}

test('replicas move between log directories under load and despite a crash', async () => {
  const place = await Workplace.make();
  const directories = ['a', 'b'].map(name => place.path(name));
  const settings = [`log.dirs=${directories.join(',')}`, 'log.segment.bytes=1048576'];
  const first = place.serve(settings);
  const send = await first.connect();
  const topic = await createTopic(send, 'events', { partitions: PARTITIONS.length });
  const load = new NumberedLoad(send, topic);
  const move = async (by: Send, path: string) => {
    const { results } = await by(AlterReplicaLogDirs, {
      dirs: [{ path, topics: [{ name: 'events', partitions: PARTITIONS }] }],
    });
    for (const { errorCode } of results[0]!.partitions) assert.equal(errorCode, Errors.NONE);
  };
  for (const path of [directories[0]!, directories[1]!, directories[0]!, directories[1]!]) {
    const { count } = load;
    await until(() => load.count > count + 500);
    await move(send, path);
    await until(async () => (await places(send)).join() === PARTITIONS.map(() => path).join());
  }
  await load.assertKept(send, topic);
  await move(send, directories[0]!);
  await first.kill();
  await load.stop();
  const second = place.serve(settings);
  const again = await second.connect();
  await until(async () => (await places(again)).length === PARTITIONS.length);
  await load.assertKept(again, topic);
});
