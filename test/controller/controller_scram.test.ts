import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MetadataCredentials } from '../../src/controller/security/metadata_credentials.ts';
import type { BrokerServices } from '../../src/handlers/broker_services.ts';
import type { RequestContext } from '../../src/handlers/request_context.ts';
import { handleDescribeUserScramCredentials } from '../../src/handlers/security/50_describe_user_scram_credentials.ts';
import {
  DescribeUserScramCredentialsRequest,
  DescribeUserScramCredentialsResponse,
} from '../../src/messages/50_describe_user_scram_credentials.ts';
import {
  AlterUserScramCredentialsRequest,
  AlterUserScramCredentialsResponse,
} from '../../src/messages/51_alter_user_scram_credentials.ts';
import { ERROR_NAMES } from '../../src/model/error_codes.ts';
import { saltPassword, scramCredential } from '../../src/security/scram_credential.ts';
import { answered, Harness, request } from './harness.ts';

const SHA_256 = 1;
const SHA_512 = 2;
const salt = Buffer.from('salt');
const saltedPassword = Buffer.from('saltedPassword');

const remove = (name: string, mechanism = SHA_256) => ({ name, mechanism });
const set = (name: string, mechanism = SHA_256, iterations = 4096) => ({
  name,
  mechanism,
  iterations,
  salt,
  saltedPassword,
});

const byUser = (results: readonly { readonly user: string; readonly errorCode: number }[]) =>
  Object.fromEntries(results.map(({ user, errorCode }) => [user, ERROR_NAMES.get(errorCode as never)]));

async function alter(
  harness: Harness,
  deletions: readonly ReturnType<typeof remove>[],
  upsertions: readonly ReturnType<typeof set>[] = [],
) {
  const asked = request(AlterUserScramCredentialsRequest, { deletions, upsertions });
  const answer = await harness.controller.alterUserScramCredentials(asked);
  const { results } = answered(AlterUserScramCredentialsResponse, answer);
  await harness.settle();
  return byUser(results);
}

function describe(harness: Harness, ...names: readonly string[]) {
  const asked = request(DescribeUserScramCredentialsRequest, { users: names.map(name => ({ name })) });
  const services = { metadata: harness.publisher } as unknown as BrokerServices;
  const answer = handleDescribeUserScramCredentials(asked, {} as RequestContext, services);
  return answered(DescribeUserScramCredentialsResponse, answer).results;
}

test('credentials are set, listed without secrets, and deleted', async () => {
  const harness = await new Harness().lead();
  assert.deepEqual(await alter(harness, []), {});
  assert.deepEqual(await alter(harness, [], [set('ann'), set('bob', SHA_512, 8192)]), {
    ann: 'NONE',
    bob: 'NONE',
  });
  assert.deepEqual(await alter(harness, [], [set('ann', SHA_512, 16_384)]), { ann: 'NONE' });
  const ann = {
    user: 'ann',
    errorCode: 0,
    errorMessage: null,
    credentialInfos: [
      { mechanism: SHA_256, iterations: 4096 },
      { mechanism: SHA_512, iterations: 16_384 },
    ],
  };
  assert.deepEqual(describe(harness, 'ann'), [ann]);
  assert.deepEqual(byUser(describe(harness)), { ann: 'NONE', bob: 'NONE' });
  assert.deepEqual(byUser(describe(harness, 'ann', 'bob', 'bob', 'eve')), {
    ann: 'NONE',
    bob: 'DUPLICATE_RESOURCE',
    eve: 'RESOURCE_NOT_FOUND',
  });
  assert.deepEqual(await alter(harness, [remove('ann'), remove('bob')]), {
    ann: 'NONE',
    bob: 'RESOURCE_NOT_FOUND',
  });
  assert.deepEqual(describe(harness, 'ann')[0]?.credentialInfos, [ann.credentialInfos[1]]);
  assert.deepEqual(await alter(harness, [remove('ann', SHA_512)]), { ann: 'NONE' });
  assert.deepEqual(byUser(describe(harness)), { bob: 'NONE' });
});

test('changes that Kafka refuses are refused, without those of other users', async () => {
  const harness = await new Harness().lead();
  await alter(harness, [], [set('ann'), set('bob')]);
  const cases = [
    [[remove('ann'), remove('ann')], [set('bob'), set('bob')], 'DUPLICATE_RESOURCE'],
    [[remove('ann'), remove('bob')], [set('ann'), set('bob')], 'DUPLICATE_RESOURCE'],
    [[], [set('ann'), set('ann', SHA_512)], 'DUPLICATE_RESOURCE'],
    [[remove('')], [], 'UNACCEPTABLE_CREDENTIAL'],
    [[remove(''), remove('')], [set('')], 'UNACCEPTABLE_CREDENTIAL'],
    [[], [set('ann', SHA_256, 4095), set('bob', SHA_512, 16_385)], 'UNACCEPTABLE_CREDENTIAL'],
    [[], [{ ...set('ann'), salt: Buffer.alloc(1_001) }], 'UNACCEPTABLE_CREDENTIAL'],
    [[remove('ann', 0), remove('ann')], [set('bob', 10), set('bob')], 'UNSUPPORTED_SASL_MECHANISM'],
    [[remove('ann', SHA_512), remove('eve')], [], 'RESOURCE_NOT_FOUND'],
  ] as const;
  for (const [deletions, upsertions, code] of cases) {
    const { carl, ...others } = await alter(harness, deletions, [...upsertions, set('carl')]);
    assert.equal(carl, 'NONE');
    assert.deepEqual([...new Set(Object.values(others))], [code]);
  }
  const infos = [{ mechanism: SHA_256, iterations: 4096 }];
  assert.deepEqual(
    describe(harness, 'ann', 'bob').map(each => each.credentialInfos),
    [infos, infos],
  );
});

test('listeners get the credential that belongs to the salted password', async () => {
  const harness = await new Harness().lead();
  const salting = { salt, iterations: 4096 };
  const salted = Buffer.from(saltPassword('SCRAM-SHA-512', 'secret', salting));
  await alter(harness, [], [{ name: 'ann', mechanism: SHA_512, ...salting, saltedPassword: salted }]);
  const credentials = new MetadataCredentials({
    clock: harness.clock,
    metadata: harness.publisher,
    tokenPasswords: undefined,
  });
  assert.deepEqual(
    credentials.scram('SCRAM-SHA-512', 'ann'),
    scramCredential('SCRAM-SHA-512', salted, salting),
  );
  assert.equal(credentials.scram('SCRAM-SHA-256', 'ann'), undefined);
});

test('thousands of users are changed in steps', async () => {
  const harness = await new Harness().lead();
  const many = Array.from({ length: 2_000 }, (_, index) => set(`user${index}`));
  const results = await harness.time.run(alter(harness, [], many));
  assert.equal(Object.keys(results).length, many.length);
  assert.equal(harness.image.scramCredentials.users.size, many.length);
});
