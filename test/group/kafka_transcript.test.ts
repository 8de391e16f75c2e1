import assert from 'node:assert/strict';
import fs from 'node:fs';
import { test } from 'node:test';
import { Errors } from '../../src/model/error_codes.ts';
import { SingleNode } from '../support/single_node.ts';
import { type Say, takeTranscript } from './transcript.ts';
import { TRANSCRIPTS } from './transcripts.ts';

/** Responses that differ on purpose. */
const ACCEPTED: ReadonlySet<string> = new Set([
  // A member of a streams group that may have missed a response is told its tasks again, instead of being removed later.
  'StreamsGroupHeartbeat 0: the first still has all',
]);

/** Requests of members without a group. Kafka's GROUP_ID_NOT_FOUND ends them, and UNKNOWN_MEMBER_ID lets them join again. */
const OF_UNKNOWN_MEMBERS: ReadonlySet<string> = new Set([
  'OffsetCommit 9: the same, newer',
  'ConsumerGroupHeartbeat 1: an epoch without a group',
  'ConsumerGroupHeartbeat 1: leaving no group',
  'ConsumerGroupHeartbeat 1: a static member leaving no group',
  'ShareGroupHeartbeat 1: of no group',
  'ShareGroupHeartbeat 1: leaves no group',
  'ShareGroupHeartbeat 1: of a group of offsets',
  'StreamsGroupHeartbeat 0: an epoch without a group',
  'StreamsGroupHeartbeat 0: leaving no group',
]);

function expectedOf(line: { readonly what: string }): unknown {
  if (!OF_UNKNOWN_MEMBERS.has(line.what)) return line;
  return JSON.parse(JSON.stringify(line), (key, value) =>
    key === 'errorCode' && value === Errors.GROUP_ID_NOT_FOUND ? Errors.UNKNOWN_MEMBER_ID : value,
  );
}

const comparable = (lines: unknown) =>
  (lines as readonly { readonly what: string }[]).filter(({ what }) => !ACCEPTED.has(what));

for (const [name, kind] of Object.entries(TRANSCRIPTS)) {
  test(`${name} groups give the same responses and store the same records as in Kafka`, async () => {
    const node = await SingleNode.start(kind.settings);
    const say: Say = (connection, api, version, request) => node.ask(connection, api, version, request);
    const ours = await node.time.run(takeTranscript(say, kind), { limitMs: 120_000 });
    // Made by keep_transcript.ts.
    const kept = new URL(`../fixtures/group/${name}_kafka_4_3_1.json`, import.meta.url);
    const kafkas = JSON.parse(fs.readFileSync(kept, 'utf8'));
    assert.deepEqual(comparable(ours.lines), comparable(kafkas.lines).map(expectedOf));
    assert.deepEqual(ours.records, kafkas.records);
    await node.stop();
  });
}
