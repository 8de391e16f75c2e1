import assert from 'node:assert/strict';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { test } from 'node:test';
import { Descriptor } from '../../src/io/descriptor.ts';
import { processDescriptors } from '../../src/io/descriptor_table.ts';
import { NodeDisk } from '../../src/io/node_disk.ts';
import { NodeFileRange } from '../../src/io/node_file_range.ts';
import { NodeNetwork } from '../../src/io/node_network.ts';
import { canSendFiles, dropCached } from '../../src/io/system_calls.ts';
import { PROCESS_THREADS } from '../../src/io/thread_pool.ts';
import type { Connection } from '../../src/model/ports.ts';
import { SimulatedClock } from '../../src/simulation/simulated_clock.ts';
import { SimulatedLogger } from '../../src/simulation/simulated_logger.ts';
import { SimulatedTime } from '../../src/simulation/simulated_time.ts';

const FILE_BYTES = 20_000_000;

function openDescriptors(): number {
  return fs.readdirSync('/proc/self/fd').length;
}

test('a connection that ends while a file is sent closes its descriptors', {
  skip: canSendFiles() ? false : 'this system can not send files',
}, async () => {
  const folder = fs.mkdtempSync(path.join(os.tmpdir(), 'odradek-sender-'));
  const network = new NodeNetwork(new SimulatedLogger(new SimulatedClock(new SimulatedTime())));
  const file = new NodeDisk().open(path.join(folder, 'file'), 'create');
  file.write(0, [Buffer.alloc(FILE_BYTES)]);
  const before = openDescriptors();
  let server: Connection | undefined;
  let isEnded = false;
  const until = async (condition: () => boolean): Promise<void> => {
    while (!condition()) await new Promise(resolve => setImmediate(resolve));
  };
  const listener = await network.listen('127.0.0.1', 0, connection => {
    server = connection;
    return {
      data: () => {},
      drained: () => {},
      closed: () => {
        isEnded = true;
      },
    };
  });
  const client = await network.connect('127.0.0.1', listener.port, 5_000, connection => {
    connection.pause();
    return { data: () => {}, drained: () => {}, closed: () => {} };
  });
  await until(() => server !== undefined);
  const range = file.range(0, FILE_BYTES, error => assert.fail(error))!;
  server!.write([range]);
  assert.ok(server!.unsentBytes > 0);
  client.destroy();
  await until(() => isEnded);
  range.release();
  await listener.close();
  await until(() => openDescriptors() <= before);
  file.close();
  fs.rmSync(folder, { recursive: true });
});

test('a part of a file that the cache lacks is sent by a thread to its end', {
  skip: canSendFiles() ? false : 'this system can not send files',
}, async context => {
  const folder = fs.mkdtempSync(path.join(os.tmpdir(), 'odradek-sender-'));
  const opened = (name: string) =>
    new Descriptor(processDescriptors, path.join(folder, name), fs.constants.O_RDWR | fs.constants.O_CREAT);
  // The system sends to files as it does to sockets.
  const [descriptor, target] = [opened('from'), opened('to')];
  context.after(() => {
    descriptor.close();
    target.close();
    fs.rmSync(folder, { recursive: true });
  });
  const length = FILE_BYTES;
  fs.writeSync(descriptor.number(), Buffer.alloc(length, 1));
  fs.fdatasyncSync(descriptor.number());
  const withRange = async (use: (range: NodeFileRange) => Promise<void>) => {
    const range = new NodeFileRange({
      threads: PROCESS_THREADS.reads(false),
      descriptor,
      position: 0,
      length,
      read: () => assert.fail(),
      failed: assert.fail,
    });
    await use(range).finally(() => range.release());
  };
  await withRange(async range =>
    assert.equal(
      range.sendTo(() => target.number(), 0),
      length,
    ),
  );
  await dropCached(descriptor.number(), 0, length);
  await withRange(async range => {
    const first = range.sendTo(() => target.number(), 0);
    if (typeof first === 'number') return context.skip('this file system keeps files in memory');
    assert.equal(await first, length);
    const rest = range.sendTo(() => target.number(), length - 10);
    assert.ok(rest instanceof Promise);
    assert.equal(await rest, 10);
  });
});
