import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MetadataDelta } from '../../src/metadata/image/metadata_delta.ts';
import { asLeaderEpoch, asNodeId } from '../../src/model/ids.ts';
import { UnhurriedSubscriber } from '../../src/monitor/unhurried_subscriber.ts';
import { SimulatedClock } from '../../src/simulation/simulated_clock.ts';
import { SimulatedTime } from '../../src/simulation/simulated_time.ts';
import { ImageBuilder } from '../support/image_builder.ts';

test('large changes of the metadata come later, and all in their order', async () => {
  const time = new SimulatedTime();
  const seen: string[] = [];
  const subscriber = new UnhurriedSubscriber(new SimulatedClock(time), [
    {
      metadataChanged: ({ topics }) => seen.push([...topics.values()].map(({ name }) => name).join()),
      leaderChanged: ({ epoch }) => seen.push(`epoch ${epoch}`),
    },
  ]);
  const create = (topic: string, partitions: number) => {
    const builder = new ImageBuilder();
    builder.delta = new MetadataDelta();
    for (let index = 0; index < partitions; index++) builder.partition(topic, index, { replicas: [1] });
    subscriber.metadataChanged(builder.delta, builder.image);
  };
  create('small', 1);
  assert.deepEqual(seen, ['small']);
  create('large', 1_000);
  create('second', 1);
  subscriber.leaderChanged({ leaderId: asNodeId(1), epoch: asLeaderEpoch(2) });
  assert.deepEqual(seen, ['small']);
  await time.advance(1_000);
  assert.deepEqual(seen, ['small', 'large', 'second', 'epoch 2']);
  create('third', 1);
  assert.equal(seen.at(-1), 'third');
});

test('changes wait until no other large one follows, but not forever', async () => {
  const time = new SimulatedTime();
  const seen: string[] = [];
  const subscriber = new UnhurriedSubscriber(new SimulatedClock(time), [
    { metadataChanged: () => seen.push('change'), caughtUp: () => seen.push('all') },
  ]);
  const builder = new ImageBuilder();
  builder.delta = new MetadataDelta();
  for (let index = 0; index < 1_000; index++) builder.partition('t', index, { replicas: [1] });
  const change = () => subscriber.metadataChanged(builder.delta!, builder.image);
  for (let count = 0; count < 10; count++) {
    change();
    await time.advance(200);
  }
  assert.deepEqual(seen, []);
  await time.advance(100);
  assert.deepEqual(seen, [...Array.from({ length: 10 }, () => 'change'), 'all']);
  for (let passedMs = 0; passedMs < 5_100; passedMs += 200) {
    change();
    await time.advance(200);
  }
  assert.ok(seen.length > 11);
});
