import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ScramMechanism } from '../../../src/model/security.ts';
import type { CredentialStore, DelegationToken } from '../../../src/security/credentials.ts';
import { scramLogin } from '../../../src/security/login/scram_login.ts';
import type { SaslExchange } from '../../../src/security/sasl/sasl_exchange.ts';
import { ScramExchange } from '../../../src/security/sasl/scram_exchange.ts';
import { parseClientFinal, parseClientFirst } from '../../../src/security/sasl/scram_messages.ts';
import { ScramServer } from '../../../src/security/sasl/scram_server.ts';
import { SCRAM_MECHANISMS, saltPassword, scramCredential } from '../../../src/security/scram_credential.ts';
import { SeededRandom } from '../../../src/simulation/seeded_random.ts';

const TOKEN: DelegationToken = {
  tokenId: 'token-1',
  owner: 'User:alice',
  requester: 'User:alice',
  renewers: [],
  issuedMs: 0,
  maxMs: 9000,
  expiryMs: 5000,
};

const salting = { salt: Buffer.from('some salt'), iterations: 4096 };
const credentialOf = (mechanism: ScramMechanism, password: string) =>
  scramCredential(mechanism, saltPassword(mechanism, password, salting), salting);

/** Knows `alice` and `a,b=c` with the password `pencil`, and a token with the HMAC `mac`. */
const credentials: CredentialStore = {
  scram: (mechanism, user) =>
    ['alice', 'a,b=c'].includes(user) ? credentialOf(mechanism, 'pencil') : undefined,
  token: (mechanism, tokenId) =>
    tokenId === TOKEN.tokenId ? { credential: credentialOf(mechanism, 'mac'), token: TOKEN } : undefined,
};

const server = () => new ScramServer({ credentials: () => credentials, random: new SeededRandom(1) });

async function answerTo(exchange: SaslExchange, text: string): Promise<string> {
  const answer = await exchange.next(Buffer.from(text));
  return 'refused' in answer ? `refused: ${answer.refused}` : answer.bytes.toString();
}

async function logIn(mechanism: ScramMechanism, username: string, password: string, isToken = false) {
  const exchange = server().begin(mechanism);
  const steps = scramLogin({ mechanism, username, password, isToken }, 'nonce', login =>
    saltPassword(mechanism, login.password, salting),
  );
  for (let step = steps.next(Buffer.alloc(0)); ; ) {
    assert.ok(step.done !== true, String(step.value));
    const answer = await exchange.next(step.value);
    if ('refused' in answer) return answer.refused;
    if (answer.identity === undefined) {
      step = steps.next(answer.bytes);
      continue;
    }
    assert.deepEqual(steps.next(answer.bytes), { done: true, value: undefined });
    return answer.identity;
  }
}

test('the example of RFC 7677 gives the same messages', async () => {
  const salt = Buffer.from('W22ZaJ0SNY7soEsUEjb6gQ==', 'base64');
  const known = { salt, iterations: 4096 };
  const credential = scramCredential('SCRAM-SHA-256', saltPassword('SCRAM-SHA-256', 'pencil', known), known);
  const identity = { principal: 'User:user', isToken: false, expiryMs: undefined };
  const exchange = new ScramExchange('SCRAM-SHA-256', '%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0', () => ({
    credential,
    identity,
  }));
  const nonce = 'rOprNGfwEbeRWgbNEkqO%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0';
  assert.equal(
    await answerTo(exchange, 'n,,n=user,r=rOprNGfwEbeRWgbNEkqO'),
    `r=${nonce},s=W22ZaJ0SNY7soEsUEjb6gQ==,i=4096`,
  );
  assert.equal(
    await answerTo(exchange, `c=biws,r=${nonce},p=dHzbZapWIk4jUhN+Ute9ytag9zjfMHgsqmmiz7AndVQ=`),
    'v=6rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4=',
  );
});

test('users and delegation tokens log in with their own passwords only', async () => {
  for (const mechanism of SCRAM_MECHANISMS) {
    const alice = { principal: 'User:alice', isToken: false, expiryMs: undefined };
    assert.deepEqual(await logIn(mechanism, 'alice', 'pencil'), alice);
    assert.deepEqual(await logIn(mechanism, 'a,b=c', 'pencil'), { ...alice, principal: 'User:a,b=c' });
    assert.equal(await logIn(mechanism, 'alice', 'pencils'), 'wrong password');
    assert.equal(await logIn(mechanism, 'bob', 'pencil'), `unknown user for ${mechanism}`);
    const ofToken = { principal: 'User:alice', isToken: true, expiryMs: 5000 };
    assert.deepEqual(await logIn(mechanism, 'token-1', 'mac', true), ofToken);
    assert.equal(await logIn(mechanism, 'token-1', 'pencil', true), 'wrong password');
    // A token is no user, and a user is no token.
    assert.equal(await logIn(mechanism, 'token-1', 'mac'), `unknown user for ${mechanism}`);
    assert.equal(await logIn(mechanism, 'alice', 'pencil', true), 'unknown delegation token');
  }
});

test('an unknown user gets a challenge like a known one, with the same salt each time', async () => {
  const shared = server();
  const challenge = async (user: string) => {
    const text = await answerTo(shared.begin('SCRAM-SHA-512'), `n,,n=${user},r=abc`);
    return /^r=abc[\w-]{32},(s=[A-Za-z0-9+/=]+,i=4096)$/.exec(text)?.[1];
  };
  const first = await challenge('nobody');
  assert.ok(first !== undefined);
  assert.equal(await challenge('nobody'), first);
  assert.notEqual(await challenge('somebody'), first);
  assert.ok((await challenge('alice')) !== undefined);
});

test('a login can not be continued with the messages of another one (CVE-2024-56128)', async () => {
  const exchange = server().begin('SCRAM-SHA-256');
  const challenge = await answerTo(exchange, 'n,,n=alice,r=abc');
  assert.match(challenge, /^r=abc/);
  assert.equal(
    await answerTo(exchange, `c=biws,r=abcother,p=${Buffer.alloc(32).toString('base64')}`),
    'refused: the final message belongs to another login',
  );
});

test('a client can not act as another user (CVE-2017-12610)', async () => {
  const answer = await answerTo(server().begin('SCRAM-SHA-256'), 'n,a=admin,n=alice,r=abc');
  assert.equal(answer, 'refused: the client asked to act as another user');
  assert.match(await answerTo(server().begin('SCRAM-SHA-256'), 'n,a=alice,n=alice,r=abc'), /^r=abc/);
});

test('messages of clients are read as by Kafka', () => {
  const first = (text: string) => parseClientFirst(Buffer.from(text));
  assert.deepEqual(first('n,,n=user,r=abc'), {
    header: 'n,,',
    bare: 'n=user,r=abc',
    authorizationId: '',
    user: 'user',
    nonce: 'abc',
    isToken: false,
  });
  assert.equal(first('n,a=test=2Cname=3D,n=test=2Cname=3D,r=abc')?.user, 'test,name=');
  assert.equal(first('n,a=test=2Cname=3D,n=test=2Cname=3D,r=abc')?.authorizationId, 'test,name=');
  // `=3D2C` is an equals sign and `2C`, not a comma.
  assert.equal(first('n,,n=a=3D2C,r=abc')?.user, 'a=2C');
  assert.equal(first('n,,m=reserved,n=user,r=abc,tokenauth=true')?.isToken, true);
  assert.equal(first('n,,n=user,r=abc,other=a=b,tokenauth=false')?.isToken, false);
  assert.equal(first('n,,n=ærø,r=abc')?.user, 'ærø');
  const wrong = [
    '',
    'n,,',
    'n,,n=,r=abc',
    'n,,n=user',
    'n,,n=user,r=',
    'n,x,n=user,r=abc',
    'p=tls-unique,,n=u,r=a',
  ];
  wrong.push(
    'n,,n=us=er,r=abc',
    'n,,n=user,r=ab c',
    'n,,n=user,r=abc,1=2',
    'n,,r=abc,n=user',
    'n,,n=a\0b,r=abc',
  );
  for (const text of wrong) assert.equal(first(text), undefined, text);
  assert.equal(
    parseClientFirst(Buffer.concat([Buffer.from('n,,n=a'), Buffer.of(0xff), Buffer.from(',r=a')])),
    undefined,
  );

  const final = (text: string) => parseClientFinal(Buffer.from(text));
  assert.deepEqual(final('c=biws,r=abc,ext=1,p=AAEC'), {
    withoutProof: 'c=biws,r=abc,ext=1',
    binding: 'n,,',
    nonce: 'abc',
    proof: Buffer.of(0, 1, 2),
  });
  for (const text of [
    '',
    'c=biws,r=abc',
    'c=biws,p=AAEC',
    'c=,r=abc,p=AAEC',
    'c=biws,r=abc,p=*',
    'r=abc,c=biws,p=AAEC',
  ]) {
    assert.equal(final(text), undefined, text);
  }
});

test('librdkafka before 2.6.1 learns why it is refused, whether its user exists or not', async () => {
  for (const user of ['alice', 'nobody']) {
    const exchange = server().begin('SCRAM-SHA-256');
    const [, nonce] = /^r=([^,]+)/.exec(await answerTo(exchange, `n,,n=${user},r=own`))!;
    const answer = await exchange.next(Buffer.from(`c=biws,r=own${nonce},p=AAAA`));
    assert.ok('refused' in answer && answer.isPublic);
    assert.match(answer.refused, /upgrade to librdkafka 2\.6\.1/);
  }
});
