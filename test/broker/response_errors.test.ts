import assert from 'node:assert/strict';
import { test } from 'node:test';
import { errorCounter } from '../../src/broker/requests/response_errors.ts';
import { Produce } from '../../src/messages/00_produce.ts';
import { Fetch } from '../../src/messages/01_fetch.ts';
import { ListOffsets } from '../../src/messages/02_list_offsets.ts';
import { Heartbeat } from '../../src/messages/12_heartbeat.ts';
import type { Api } from '../../src/protocol/schema.ts';

const TABLE: readonly (readonly [what: string, api: Api, response: unknown, codes: number[]])[] = [
  ['the error code of a response', Heartbeat as Api, { errorCode: 27 }, [27]],
  ['a success where the error code is left out', Heartbeat as Api, {}, [0]],
  [
    'the error codes of all partitions',
    Produce as unknown as Api,
    {
      responses: [
        { name: 'a', partitionResponses: [{ errorCode: 0 }, { errorCode: 6 }] },
        { name: 'b', partitionResponses: [{ errorCode: 6 }] },
      ],
    },
    [0, 6, 6],
  ],
  [
    'the error codes of the response and of its partitions',
    Fetch as unknown as Api,
    { errorCode: 0, responses: [{ topic: 'a', partitions: [{ errorCode: 1 }] }] },
    [0, 1],
  ],
  ['nothing in a response without partitions', ListOffsets as unknown as Api, { topics: [] }, []],
];

for (const [what, api, response, codes] of TABLE) {
  test(`finds ${what}`, () => {
    const found: number[] = [];
    errorCounter(api)(response, code => found.push(code));
    assert.deepEqual(found, codes);
  });
}
