import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SaslHandshake } from '../../src/messages/17_sasl_handshake.ts';
import { ApiVersions } from '../../src/messages/18_api_versions.ts';
import { SaslAuthenticate } from '../../src/messages/36_sasl_authenticate.ts';
import { DescribeCluster } from '../../src/messages/60_describe_cluster.ts';
import { Errors } from '../../src/model/error_codes.ts';
import { failed } from '../../src/model/failure.ts';
import type { SaslLogin } from '../../src/model/security.ts';
import { PeerClient } from '../../src/peers/peer_client.ts';
import { FrameAssembler } from '../../src/protocol/frame_assembler.ts';
import { decodeRequestBody, decodeRequestHeader, encodeResponse } from '../../src/protocol/framing.ts';
import { ConnectionSecurity } from '../../src/security/login/connection_security.ts';
import { SeededRandom } from '../../src/simulation/seeded_random.ts';
import { SimulatedClock } from '../../src/simulation/simulated_clock.ts';
import { SimulatedNetwork } from '../../src/simulation/simulated_network.ts';
import { SimulatedTime } from '../../src/simulation/simulated_time.ts';

const ENDPOINT = { host: 'node', port: 9092 };
const REQUEST = { includeClusterAuthorizedOperations: false, includeFencedBrokers: false };
const OPTIONS = { timeoutMs: 5_000 };
const ALL = [ApiVersions, SaslHandshake, SaslAuthenticate, DescribeCluster];
const APIS = new Map([...ALL].map(api => [api.key, api]));
const ALICE: SaslLogin = { mechanism: 'PLAIN', username: 'alice', password: 'right' };

interface ServerOptions {
  readonly mechanisms?: readonly string[];
  readonly sessionMs?: number;
  /** Answers each connection like this, whatever it sends. */
  readonly raw?: Buffer;
}

/** A node that lets alice in with PLAIN and knows nobody else, and a client that connects to it. */
async function start(login: SaslLogin | undefined | (() => SaslLogin), options: ServerOptions = {}) {
  const { mechanisms = ['PLAIN'], raw, sessionMs = 0 } = options;
  const time = new SimulatedTime();
  const network = new SimulatedNetwork({ time, random: new SeededRandom(1) });
  const asked: string[] = [];
  const answer = (name: string, body: Record<string, unknown>): object => {
    if (name === 'ApiVersions')
      return { errorCode: 0, apiKeys: ALL.map(api => ({ apiKey: api.key, minVersion: 0, maxVersion: 1 })) };
    if (name === 'SaslHandshake') {
      const isKnown = mechanisms.includes(String(body['mechanism']));
      return { errorCode: isKnown ? 0 : Errors.UNSUPPORTED_SASL_MECHANISM, mechanisms };
    }
    if (name === 'SaslAuthenticate') {
      const isRight = String(body['authBytes']) === '\0alice\0right';
      const errorCode = isRight ? 0 : Errors.SASL_AUTHENTICATION_FAILED;
      const errorMessage = isRight ? null : 'invalid credentials';
      return { errorCode, errorMessage, authBytes: Buffer.alloc(0), sessionLifetimeMs: BigInt(sessionMs) };
    }
    return { errorCode: 0, errorMessage: null, clusterId: 'one', controllerId: 1, brokers: [] };
  };
  const sockets = network.host('node').open(new SimulatedClock(time));
  await sockets.listen(ENDPOINT.host, ENDPOINT.port, connection => {
    const assembler = new FrameAssembler({ minBytes: 4, maxBytes: 1_000_000 });
    let mayAsk = false;
    return {
      data(chunk) {
        if (raw !== undefined) {
          connection.write([raw]);
          return connection.close();
        }
        assembler.add(chunk);
        for (let frame = assembler.next(); frame !== undefined; frame = assembler.next()) {
          assert.ok(!failed(frame));
          const request = decodeRequestHeader(frame, APIS);
          assert.ok(!failed(request));
          const { api, correlationId, version } = request;
          asked.push(api.name);
          if (api === DescribeCluster && !mayAsk) return connection.close();
          const body = decodeRequestBody(api, version, request.body);
          assert.ok(!failed(body));
          const response = answer(api.name, body);
          mayAsk ||= api === SaslAuthenticate && 'errorCode' in response && response.errorCode === 0;
          connection.write(encodeResponse(api, version, correlationId, response as never).chunks);
        }
      },
      drained() {},
      closed() {},
    };
  });
  const clock = new SimulatedClock(time);
  const security = new ConnectionSecurity({
    security: () => ({ sasl: typeof login === 'function' ? login() : login }),
    random: new SeededRandom(2),
  });
  const client = new PeerClient({
    network: network.host('client').open(clock),
    clock,
    clientId: 'test',
    security,
  });
  const ask = () => time.run(client.send(ENDPOINT, DescribeCluster, REQUEST, OPTIONS));
  return { time, asked, ask, client };
}

test('a connection logs in before its first request', async () => {
  const { ask, asked } = await start(ALICE);
  assert.ok(!failed(await ask()));
  assert.ok(!failed(await ask()));
  assert.deepEqual(asked, [
    'ApiVersions',
    'SaslHandshake',
    'SaslAuthenticate',
    'DescribeCluster',
    'DescribeCluster',
  ]);
});

test('a connection logs in again before its session ends, and requests keep their order', async () => {
  const { ask, asked, client, time } = await start(ALICE, { sessionMs: 60_000 });
  await ask();
  await time.advance(50_000);
  await ask();
  asked.length = 0;
  await time.advance(8_000);
  const answers = [1, 2, 3].map(() => client.send(ENDPOINT, DescribeCluster, REQUEST, OPTIONS));
  for (const answer of await time.run(Promise.all(answers))) assert.ok(!failed(answer), String(answer));
  const requests = ['DescribeCluster', 'DescribeCluster', 'DescribeCluster'];
  assert.deepEqual(asked, ['SaslHandshake', 'SaslAuthenticate', ...requests]);
});

test('when the login changes, the next connection uses the new one', async () => {
  const options = { sessionMs: 60_000 };
  let login: SaslLogin = ALICE;
  const { ask, asked, time } = await start(() => login, options);
  await ask();
  login = { ...ALICE, username: 'bob' } as SaslLogin;
  asked.length = 0;
  assert.ok(!failed(await ask()), 'the session goes on');
  await time.advance(59_000);
  const ended = await ask();
  assert.ok(failed(ended) && ended.code === Errors.NETWORK_EXCEPTION, String(ended));
  const refused = await ask();
  assert.ok(failed(refused));
  assert.match(refused.message, /as "bob"/);
});

test('the failure of a login names the user, the server and what to do, but no password', async () => {
  const wrong = await start({ ...ALICE, password: 'wrong' } as SaslLogin);
  const refused = await wrong.ask();
  assert.ok(failed(refused));
  assert.equal(refused.code, Errors.SASL_AUTHENTICATION_FAILED);
  assert.match(
    refused.message,
    /^Cannot log in to node:9092 as "alice" with PLAIN: invalid credentials\. Check /,
  );
  assert.doesNotMatch(refused.message, /wrong/);

  const { ask } = await start(ALICE, { mechanisms: ['SCRAM-SHA-512', 'OAUTHBEARER'] });
  const unsupported = await ask();
  assert.ok(failed(unsupported));
  assert.equal(unsupported.code, Errors.UNSUPPORTED_SASL_MECHANISM);
  assert.match(unsupported.message, /supports SCRAM-SHA-512, OAUTHBEARER/);
});

test('a connection without the login or the TLS that a port expects says so', async () => {
  const reason = async (options?: ServerOptions) => String(await (await start(undefined, options)).ask());
  assert.match(await reason(), /ended\. If that port expects a login, set security\.protocol to/);
  assert.match(
    await reason({ raw: Buffer.alloc(0) }),
    /ended\. If that port expects TLS, set security\.protocol/,
  );
  assert.match(await reason({ raw: Buffer.alloc(0) }), /limit of connections/);
  const alert = Buffer.from('15030300020246', 'hex');
  assert.match(await reason({ raw: alert }), /node:9092 expects TLS: set security\.protocol to SSL/);
});
