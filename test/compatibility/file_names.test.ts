import assert from 'node:assert/strict';
import fs from 'node:fs';
import { test } from 'node:test';
import { lossPath } from '../../src/log/damage/damage_files.ts';
import { FileSuffix, FOREIGN_SUFFIX, segmentFileName } from '../../src/log/files/file_names.ts';
import { asOffset } from '../../src/model/ids.ts';
import { ALL_NAMES, NAMES, OTHER_NAMES, patternOf } from '../../src/simulation/file_names.ts';
import type { SimulatedDisk } from '../../src/simulation/simulated_disk.ts';
import { SimulatedDirectory } from '../../src/simulation/simulated_namespace.ts';
import { DirectoriesWorld, identityOf } from '../support/directories_world.ts';
import { append, batchOf, ok } from '../support/log_world.ts';
import { SingleNode } from '../support/single_node.ts';
import { TrashWorld } from '../trash/trash_world.ts';
import { missing, RELEASES, readFixture } from './releases.ts';

/** Notes the names below the log directories of a disk. */
function note(seen: Set<string>, disk: SimulatedDisk): undefined {
  const walk = (directory: unknown): void => {
    if (!(directory instanceof SimulatedDirectory)) return;
    for (const [name, entry] of directory.entries) {
      seen.add(name);
      walk(entry);
    }
  };
  for (const directory of disk.namespace.root.entries.values()) walk(directory);
  return undefined;
}

/** Compacts, trims, moves, damages, sets aside and deletes logs. */
async function exerciseLogs(seen: Set<string>): Promise<void> {
  const world = new DirectoriesWorld({ 'log.dirs': '/a,/b' });
  let isFailing = false;
  world.device.faults = ({ kind }) =>
    note(seen, world.device) ?? (isFailing && kind === 'sync' ? { code: 'EIO' } : undefined);
  await world.start();
  await world.register();
  for (const log of await world.logs(3, {
    segmentBytes: 500,
    cleanupPolicy: { compact: true, delete: false },
  })) {
    for (let at = 0; at < 4; at++) {
      append(log, batchOf('same', { valueBytes: 300 }));
      await world.durable(log);
    }
    log.setHighWatermark(log.endOffset);
  }
  const journaled = await world.log({ index: 3 });
  for (let at = 0; at < 3; at++) {
    append(journaled, batchOf('small'));
    await world.durable(journaled);
  }
  await world.time.advance(90_000);
  const trimmed = await world.log();
  ok(trimmed.incrementLogStartOffset(trimmed.endOffset, 'DeleteRecords'));
  ok(await world.run(world.directories.moveLog('events', identityOf().index, '/b')));
  await world.delete({ index: 1 });
  await world.time.advance(1_000);
  await world.shutDown();
  await world.start();
  world.kill();
  await world.start();
  await world.log({}, { writeCaching: true });
  await world.run(
    world.directories.setAsideStrays(
      () => undefined,
      () => 'gone',
    ),
  );
  await world.time.advance(60_000);
  isFailing = true;
  append(await world.log(), batchOf('lost'));
  await world.time.advance(1_000);
  note(seen, world.device);
}

async function exerciseQuorum(seen: Set<string>): Promise<void> {
  const node = await SingleNode.start(['metadata.log.max.record.bytes.between.snapshots=1']);
  node.disk.faults = () => note(seen, node.disk);
  await node.restart();
  await node.time.advance(5_000);
  await node.stop();
}

async function exerciseTrash(seen: Set<string>): Promise<void> {
  const world = await TrashWorld.start(1);
  const { disk } = world.machine(1);
  await world.create('orders');
  await world.write('orders', 0, 20);
  await world.trim('orders', 20n);
  await world.applyRetention();
  disk.faults = () => note(seen, disk);
  ok(await world.undelete('orders', { as: 'saved' }));
}

test('a node writes exactly the listed names', async () => {
  // Only an aborted transaction creates this index.
  const seen = new Set([`*${FileSuffix.transactionIndex}`]);
  await exerciseLogs(seen);
  await exerciseQuorum(seen);
  await exerciseTrash(seen);
  assert.deepEqual([...new Set([...seen].map(patternOf))].sort(), [...NAMES].sort());
});

test('the names that releases wrote are listed', () => {
  const paths = RELEASES.map(readFixture).flatMap(({ killed, stopped }) =>
    Object.keys({ ...killed, ...stopped }),
  );
  assert.deepEqual(missing(paths.flatMap(path => path.split('/')).map(patternOf), ALL_NAMES), []);
});

test('the other names are unchanged in the sources', () => {
  const loss = { offset: asOffset(2n), endOffset: asOffset(3n) };
  const composed = [
    lossPath('', loss).slice(1),
    lossPath('', { ...loss, isFork: true }).slice(1),
    segmentFileName(loss.offset, FileSuffix.log) + FOREIGN_SUFFIX,
  ].map(patternOf);
  for (const [module, names] of Object.entries(OTHER_NAMES)) {
    const files = fs
      .readdirSync(`src/${module}`, { recursive: true, encoding: 'utf8' })
      .filter(file => file.endsWith('.ts'));
    const source = files.map(file => fs.readFileSync(`src/${module}/${file}`, 'utf8')).join('');
    for (const name of names)
      assert.ok(
        composed.includes(name) ||
          [` = '${name}';`, `'${name}']`, `}/${name}\``, `}/${name}\${number}\``].some(text =>
            source.includes(text),
          ),
        `${name} in src/${module}`,
      );
  }
});

test('the manual explains each name', () => {
  const pages = fs
    .readdirSync('docs', { recursive: true, encoding: 'utf8' })
    .filter(file => file.endsWith('.md'));
  const manual = pages.map(file => fs.readFileSync(`docs/${file}`, 'utf8')).join('');
  assert.deepEqual(
    NAMES.filter(name => !manual.includes(`\`${name}\``)),
    [],
  );
});
