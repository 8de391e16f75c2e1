import assert from 'node:assert/strict';
import { test } from 'node:test';
import { asNodeId } from '../../src/model/ids.ts';
import { CatchUp } from '../../src/monitor/catch_up.ts';
import { ImageBuilder } from '../support/image_builder.ts';

function node() {
  const builder = new ImageBuilder().broker(1).broker(2);
  const catchUp = new CatchUp();
  return {
    builder,
    setIsr: (index: number, isr: number[]) => builder.partition('t', index, { replicas: [1, 2], isr }),
    check: (followsQuorum = true) =>
      catchUp.check({ nodeId: asNodeId(1), image: builder.image, isBroker: true, followsQuorum }),
  };
}

test('each replica must have been in sync once, and a later lag does not count', () => {
  const { builder, check, setIsr } = node();
  builder.partition('elsewhere', 0, { replicas: [2] });
  setIsr(0, [2]);
  setIsr(1, [2]);
  assert.match(check()!, /^2 replicas .*t-0.*t-1$/);
  setIsr(0, [2, 1]);
  assert.match(check()!, /^1 replica .*: t-1$/);
  setIsr(0, [2]);
  setIsr(1, [2, 1]);
  assert.equal(check(), undefined);
  assert.equal(check(false), undefined);
});

test('a partition without a leader blocks no cold start, and counts once it has one', () => {
  const { check, setIsr } = node();
  setIsr(0, []);
  assert.equal(check(), undefined);
  setIsr(0, [2]);
  assert.match(check()!, /t-0/);
});

test('metadata from before the start does not count', () => {
  const { builder, check, setIsr } = node();
  setIsr(0, [1, 2]);
  assert.match(check(false)!, /metadata quorum/);
  builder.fence(1);
  assert.match(check()!, /metadata quorum/);
  setIsr(0, [2]).broker(1);
  assert.match(check()!, /t-0/);
});

test('replicas that were moved away or deleted are not waited for', () => {
  const { builder, check, setIsr } = node();
  setIsr(0, [2]);
  setIsr(1, [2]);
  assert.match(check()!, /^2 replicas/);
  builder.partition('t', 0, { replicas: [2] });
  assert.match(check()!, /^1 replica/);
  builder.record('RemoveTopicRecord', { topicId: builder.image.topics.byName('t')!.id });
  assert.equal(check(), undefined);
});
