import assert from 'node:assert/strict';
import { test } from 'node:test';
import { alterReassignments } from '../../src/client/admin/reassignments.ts';
import { createTopics } from '../../src/client/admin/topics.ts';
import { asPartitionIndex } from '../../src/model/ids.ts';
import type { MoveReason } from '../../src/model/move_reason.ts';
import { ok, TrashWorld } from '../trash/trash_world.ts';
import { stateOf } from './stopped_brokers.ts';

const RATE = 20_000;
const KEY = Buffer.alloc(10_000);

/** Starts to copy ten seconds' worth of records from the brokers 2 and 3 to broker 4. */
async function moving(moveReason: MoveReason, ...settings: string[]): Promise<TrashWorld> {
  const limits = [`self.healing.balance.bytes.per.second=${RATE}`, 'replica.fetch.max.bytes=11000'];
  const world = await TrashWorld.start(3, [...limits, ...settings]);
  const configs = { 'min.insync.replicas': '1' };
  const topic = { name: 'orders', partitionCount: -1, replicationFactor: -1, assignments: [[2, 3]], configs };
  ok(await world.use(client => createTopics(client, [topic])));
  await world.write('orders', 0, 20, KEY);
  const move = { topic: 'orders', partition: asPartitionIndex(0), replicas: [4, 2], moveReason };
  ok(await world.use(client => alterReassignments(client, [move])));
  return world;
}

/** @param each runs once a second */
async function secondsOfMove(world: TrashWorld, each = async () => {}): Promise<number> {
  const startMs = world.time.nowMs;
  while (stateOf(world).isReassigning && world.time.nowMs - startMs < 60_000) {
    await each();
    await world.time.advance(1_000);
  }
  return Math.round((world.time.nowMs - startMs) / 1_000);
}

test('a copy for balance keeps to its rate, and its replica then leads', async () => {
  const world = await moving('share');
  const seconds = await secondsOfMove(world);
  assert.ok(seconds >= 9 && seconds <= 11, `${seconds} s`);
  assert.deepEqual([stateOf(world).leader, stateOf(world).moveReason], [4, undefined]);
});

test('a copy for balance catches up with a partition that grows five times as fast as the limit', async () => {
  const world = await moving('share');
  const seconds = await secondsOfMove(world, () => world.write('orders', 0, 10, KEY));
  assert.ok(seconds >= 8 && seconds <= 14, `${seconds} s`);
});

test('a copy that restores the spread, or whose partition lacks a replica, is not slowed', async () => {
  assert.equal(await secondsOfMove(await moving('spread')), 1);
  const world = await moving('share');
  await world.kill(3);
  assert.ok((await secondsOfMove(world)) <= 3);
});

test("an operator's throttle takes the place of the limit", async () => {
  const world = await moving('share');
  await world.set({ type: 'broker', name: '' }, 'follower.replication.throttled.rate', String(100 * RATE));
  await world.set({ type: 'topic', name: 'orders' }, 'follower.replication.throttled.replicas', '*');
  assert.equal(await secondsOfMove(world), 0);
});
