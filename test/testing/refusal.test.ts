import assert from 'node:assert/strict';
import { test } from 'node:test';
import { FindCoordinator } from '../../src/messages/10_find_coordinator.ts';
import { API_TABLE } from '../../src/node/features/all_features.ts';
import { encodeToBuffer, read } from '../../src/protocol/codec.ts';
import { Reader } from '../../src/protocol/reader.ts';
import { refusal, withErrorCodes } from '../../src/testing/refusal.ts';
import { sizedRequest } from '../support/sized_request.ts';

test('the refusal of a fault can be encoded in every version of every API', () => {
  const broken: string[] = [];
  for (const { api, versions } of API_TABLE) {
    for (let version = versions.lowest; version <= versions.highest; version++) {
      const bytes = encodeToBuffer(api.request, version, sizedRequest(api, { size: 2, values: {}, version }));
      const request = read(api.request, version, new Reader(bytes));
      try {
        encodeToBuffer(api.response, version, refusal(api, request, { code: 15, version }));
      } catch (error) {
        broken.push(`${api.name} ${version}: ${error}`);
      }
    }
  }
  assert.deepEqual(broken, []);
});

test('a fault replaces only the error codes that the version of a response has', () => {
  const place = { nodeId: 0, host: '', port: 0, errorCode: 0 };
  const codesIn = (version: number, response: object) => {
    const changed = withErrorCodes(FindCoordinator, response, { code: 15, version });
    const bytes = encodeToBuffer(FindCoordinator.response, version, changed as never);
    const { coordinators, errorCode } = read(FindCoordinator.response, version, new Reader(bytes));
    return [errorCode, ...coordinators.map(each => each.errorCode)];
  };
  assert.deepEqual(codesIn(3, { ...place, coordinators: [] }), [15]);
  assert.deepEqual(codesIn(4, { ...place, coordinators: [{ ...place, key: 'billing' }] }), [0, 15]);
});
