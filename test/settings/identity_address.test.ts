import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readClientSecurity } from '../../src/cli/connection/client_security.ts';
import { failed } from '../../src/model/failure.ts';
import { checkBrokerChange } from '../../src/settings/check_changes.ts';
import { loadConfiguration } from '../../src/settings/configuration.ts';
import { ALLOWED_URLS } from '../../src/settings/identity_address.ts';

const URL = 'http://keycloak.example:8080/keys';
const allowing = (urls: string) => ({ KAFKA_OPTS: `-Xmx1g -Dorg.apache.kafka.${ALLOWED_URLS}=${urls}` });

/** The validation settings of a listener, or the reasons why the node does not start. */
function load(environment: Record<string, string>, ...more: string[]) {
  const overrides = [
    'listeners=PLAINTEXT://:9092,DOOR://:9094',
    'listener.security.protocol.map=PLAINTEXT:PLAINTEXT,DOOR:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT',
    'sasl.enabled.mechanisms=OAUTHBEARER',
    'sasl.oauthbearer.expected.audience=a',
    'sasl.oauthbearer.expected.issuer=b',
    `sasl.oauthbearer.jwks.endpoint.url=${URL}`,
    ...more,
  ];
  const loaded = loadConfiguration({ environment, overrides, hostname: 'a' });
  return 'settings' in loaded
    ? { oauth: loaded.settings.listeners[1]!.sasl!.oauth, why: '' }
    : { why: loaded.join() };
}

test('an http:// address of another machine must be allowed exactly, and not by a client', () => {
  assert.equal(load(allowing(`file:///a,${URL},`)).why, '');
  assert.equal(load({}, `${ALLOWED_URLS}=${URL}`).why, '');
  for (const environment of [{}, allowing('http://keycloak.example:8080'), allowing(`${URL}2`)]) {
    assert.match(load(environment).why, /add the exact address to sasl.oauthbearer.allowed.urls/);
  }
  for (const key of [ALLOWED_URLS, `listener.name.door.oauthbearer.${ALLOWED_URLS}`]) {
    assert.match(String(checkBrokerChange('1', key, URL)), /can not be changed while the broker runs/);
  }
});

test('commands take the allowed addresses from KAFKA_OPTS', () => {
  const texts = new Map(Object.entries({ 'security.protocol': 'SASL_SSL', 'sasl.mechanism': 'OAUTHBEARER' }));
  const security = readClientSecurity(texts, assert.fail, allowing(URL));
  assert.ok(!failed(security) && security.sasl?.mechanism === 'OAUTHBEARER');
  assert.deepEqual(security.sasl.source.allowedUrls, [URL]);
});

test("the JAAS options name the provider's trust store, and can not turn off the host name check", () => {
  const jaas =
    'listener.name.door.oauthbearer.sasl.jaas.config=org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required ssl.truststore.location="/ca.pem" ssl.endpoint.identification.algorithm=""';
  const tls = load(allowing(URL), `${jaas};`).oauth?.providerTls;
  assert.deepEqual([tls?.truststore.location, tls?.checksHostName], ['/ca.pem', true]);
  assert.match(load(allowing(URL), jaas).why, /must end with a semicolon/);
});

test('a listener without keys says how to accept unsigned tokens', () => {
  const { why } = load({}, 'sasl.oauthbearer.jwks.endpoint.url=');
  const [, advice] = /unsigned tokens.* set (\S+)$/.exec(why)!;
  assert.equal(load({}, 'sasl.oauthbearer.jwks.endpoint.url=', advice!).oauth?.allowsUnsecured, true);
});
