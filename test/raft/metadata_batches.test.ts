import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Errors } from '../../src/model/error_codes.ts';
import { metadataBatches } from '../../src/raft/replication/metadata_batches.ts';
import { batchOf, ok, refused } from '../support/log_world.ts';

test('the failure for a damaged metadata log says what to do', () => {
  const bytes = Buffer.concat([batchOf('a'), batchOf('b')]);
  bytes[bytes.length - 1]! ^= 1;
  const failure = refused(metadataBatches([bytes]));
  assert.equal(failure.code, Errors.CORRUPT_MESSAGE);
  assert.match(failure.message, /^The metadata log is damaged\. .* fails its checksum.*Start the node again/);
  assert.equal(ok(metadataBatches([Buffer.concat([batchOf('a'), batchOf('b')])])).length, 2);
});
