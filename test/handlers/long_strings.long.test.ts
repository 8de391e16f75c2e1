import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MAX_STRING_BYTES } from '../../src/model/limits.ts';
import { API_TABLE } from '../../src/node/features/all_features.ts';
import type { MessageInput } from '../../src/protocol/schema.ts';
import { sizedRequest } from '../support/sized_request.ts';
import { LEFT_OUT, nodeWith, valuesFor } from './field_values.ts';

/* A node quotes a client's strings in errors, and makes ids and settings of them. The result may not fit the protocol. */

const LONGEST = 'x'.repeat(MAX_STRING_BYTES);

/** Copies of a request, each with one of its strings replaced, by the path of that string. */
function* variantsOf(value: unknown, path: string): Iterable<[string, unknown]> {
  if (typeof value === 'string') {
    if (!/^[\w-]{22}$/.test(value)) yield [path, LONGEST];
  } else if (typeof value === 'object' && value !== null && !Buffer.isBuffer(value)) {
    for (const [key, inner] of Object.entries(value)) {
      for (const [at, changed] of variantsOf(inner, `${path}.${key}`))
        yield [at, Array.isArray(value) ? value.with(Number(key), changed) : { ...value, [key]: changed }];
    }
  }
}

for (const { api, listeners, versions } of API_TABLE.filter(each => LEFT_OUT[each.api.name] === undefined)) {
  test(`${api.name} is answered with the longest string in any of its fields`, async () => {
    const world = await nodeWith(1);
    const { node } = world;
    const to = listeners.includes('broker') ? 'broker' : 'controller';
    for (const version of new Set([versions.lowest, versions.highest])) {
      const request = sizedRequest(api, { size: 1, version, values: valuesFor(api, world) });
      await node.send(api, version, request, { to, clientId: LONGEST });
      for (const [path, variant] of variantsOf(request, `version ${version}`)) {
        await assert.doesNotReject(
          node.send(api, version, variant as MessageInput<typeof api.request>, { to }),
          path,
        );
      }
    }
    await node.time.advance(15_000);
    assert.deepEqual(node.fatals, []);
    await node.stop();
  });
}
