/* SASL. */

import {
  boolean,
  className,
  double,
  int,
  list,
  long,
  oneOf,
  password,
  short,
  string,
  table,
} from '../setting.ts';
import { NO_ASSERTIONS, NO_KERBEROS, NO_LOGIN_TIMES, NO_PLUGINS, NO_SCOPES } from './unused.ts';

export const SASL_SETTINGS = table({
  'sasl.mechanism.controller.protocol': string('GSSAPI', {
    importance: 'high',
    doc: 'Mechanism with which nodes authenticate to controllers. SCRAM works only with a single controller, because the controllers store its users.',
  }),
  'sasl.mechanism.inter.broker.protocol': string('GSSAPI', {
    importance: 'medium',
    update: 'per-broker',
    doc: 'Mechanism with which brokers authenticate to each other.',
  }),
  'sasl.enabled.mechanisms': list('GSSAPI', {
    importance: 'medium',
    update: 'per-broker',
    doc: 'SASL mechanisms with which clients may authenticate: PLAIN, SCRAM-SHA-256, SCRAM-SHA-512, OAUTHBEARER. Kerberos (GSSAPI) is not supported, so a listener with SASL needs one of the others.',
  }),
  'sasl.server.max.receive.size': int(524_288, {
    importance: 'medium',
    doc: 'Maximum size of a message from a client that has not authenticated yet.',
  }),
  'sasl.server.callback.handler.class': className(null, {
    importance: 'medium',
    doc: 'Class that validates credentials. Java classes can not be loaded, so only those of Kafka for OAUTHBEARER are allowed.',
  }),
  'sasl.client.callback.handler.class': className(null, {
    importance: 'medium',
    unused: NO_PLUGINS,
    doc: 'Callback handler of the client, which provides credentials.',
  }),
  'sasl.login.class': className(null, {
    importance: 'medium',
    unused: NO_PLUGINS,
    doc: 'Class that logs in.',
  }),
  'sasl.login.callback.handler.class': className(null, {
    importance: 'medium',
    unused: NO_PLUGINS,
    doc: 'Callback handler of the login, which provides credentials.',
  }),
  'sasl.jaas.config': password({
    importance: 'medium',
    update: 'per-broker',
    doc: 'Login module with its options. At a listener, user_NAME="PASSWORD" are the users of PLAIN; username and password authenticate this node to others. The JAAS file in KAFKA_OPTS is read too.',
  }),
  'sasl.kerberos.service.name': string(null, {
    importance: 'medium',
    update: 'per-broker',
    unused: NO_KERBEROS,
    doc: 'Kerberos principal name of the brokers.',
  }),
  'sasl.kerberos.principal.to.local.rules': list('DEFAULT', {
    importance: 'medium',
    update: 'per-broker',
    unused: NO_KERBEROS,
    doc: 'Rules that map Kerberos principals to short names.',
  }),
  'sasl.kerberos.kinit.cmd': string('/usr/bin/kinit', {
    importance: 'medium',
    update: 'per-broker',
    unused: NO_KERBEROS,
    doc: 'Path of kinit.',
  }),
  'sasl.kerberos.ticket.renew.window.factor': double(0.8, {
    importance: 'medium',
    update: 'per-broker',
    unused: NO_KERBEROS,
    doc: 'Part of the lifetime of a ticket after which it is renewed.',
  }),
  'sasl.kerberos.ticket.renew.jitter': double(0.05, {
    importance: 'medium',
    update: 'per-broker',
    unused: NO_KERBEROS,
    doc: 'Random part that is added to the renewal time of a ticket.',
  }),
  'sasl.kerberos.min.time.before.relogin': long(60_000, {
    importance: 'medium',
    update: 'per-broker',
    unused: NO_KERBEROS,
    doc: 'Minimum time between two Kerberos logins, in milliseconds.',
  }),
  'sasl.login.refresh.window.factor': double(0.8, {
    importance: 'medium',
    update: 'per-broker',
    unused: NO_LOGIN_TIMES,
    doc: 'Part of the lifetime of a credential after which it is refreshed.',
  }),
  'sasl.login.refresh.window.jitter': double(0.05, {
    importance: 'medium',
    update: 'per-broker',
    unused: NO_LOGIN_TIMES,
    doc: 'Random part that is added to the refresh time of a credential.',
  }),
  'sasl.login.refresh.min.period.seconds': short(60, {
    importance: 'medium',
    update: 'per-broker',
    unused: NO_LOGIN_TIMES,
    doc: 'Minimum time between two refreshes of a credential.',
  }),
  'sasl.login.refresh.buffer.seconds': short(300, {
    importance: 'medium',
    update: 'per-broker',
    unused: NO_LOGIN_TIMES,
    doc: 'Time before a credential expires in which it must be refreshed.',
  }),
  'sasl.login.connect.timeout.ms': int(null, {
    importance: 'low',
    unused: NO_LOGIN_TIMES,
    doc: 'Time after which an attempt to connect to the identity provider fails.',
  }),
  'sasl.login.read.timeout.ms': int(null, {
    importance: 'low',
    unused: NO_LOGIN_TIMES,
    doc: 'Time after which a request to the identity provider fails.',
  }),
  'sasl.login.retry.backoff.ms': long(100, {
    importance: 'low',
    unused: NO_LOGIN_TIMES,
    doc: 'Pause before a failed login is tried again.',
  }),
  'sasl.login.retry.backoff.max.ms': long(10_000, {
    importance: 'low',
    unused: NO_LOGIN_TIMES,
    doc: 'Maximum pause before a failed login is tried again.',
  }),
  'sasl.oauthbearer.jwt.retriever.class': className(
    'org.apache.kafka.common.security.oauthbearer.DefaultJwtRetriever',
    {
      importance: 'medium',
      unused: NO_PLUGINS,
      doc: 'Class that fetches tokens.',
    },
  ),
  'sasl.oauthbearer.jwt.validator.class': className(
    'org.apache.kafka.common.security.oauthbearer.DefaultJwtValidator',
    {
      importance: 'medium',
      unused: NO_PLUGINS,
      doc: 'Class that validates tokens.',
    },
  ),
  'sasl.oauthbearer.scope': string(null, {
    importance: 'medium',
    doc: 'Scope that is requested for tokens.',
  }),
  'sasl.oauthbearer.scope.claim.name': string('scope', {
    importance: 'low',
    unused: NO_SCOPES,
    doc: "Claim that holds a token's scope.",
  }),
  'sasl.oauthbearer.sub.claim.name': string('sub', {
    importance: 'low',
    doc: "Claim that holds a token's subject.",
  }),
  'sasl.oauthbearer.client.credentials.client.id': string(null, {
    importance: 'medium',
    doc: 'Client id for requests for tokens.',
  }),
  'sasl.oauthbearer.client.credentials.client.secret': password({
    importance: 'medium',
    doc: 'Client secret for requests for tokens.',
  }),
  'sasl.oauthbearer.assertion.algorithm': oneOf(['ES256', 'RS256'], 'RS256', {
    anyCase: true,
    importance: 'medium',
    unused: NO_ASSERTIONS,
    doc: 'Algorithm that signs assertions.',
  }),
  'sasl.oauthbearer.assertion.claim.aud': string(null, {
    importance: 'medium',
    unused: NO_ASSERTIONS,
    doc: 'Audience claim of an assertion.',
  }),
  'sasl.oauthbearer.assertion.claim.exp.seconds': int(300, {
    atLeast: 0,
    atMost: 86_400,
    importance: 'low',
    unused: NO_ASSERTIONS,
    doc: 'Lifetime of an assertion.',
  }),
  'sasl.oauthbearer.assertion.claim.iss': string(null, {
    importance: 'medium',
    unused: NO_ASSERTIONS,
    doc: 'Issuer claim of an assertion.',
  }),
  'sasl.oauthbearer.assertion.claim.jti.include': boolean(false, {
    importance: 'medium',
    unused: NO_ASSERTIONS,
    doc: 'Whether an assertion has a unique id.',
  }),
  'sasl.oauthbearer.assertion.claim.nbf.seconds': int(60, {
    atLeast: 0,
    atMost: 3600,
    importance: 'low',
    unused: NO_ASSERTIONS,
    doc: 'Time before its creation from which an assertion is valid.',
  }),
  'sasl.oauthbearer.assertion.claim.sub': string(null, {
    importance: 'medium',
    unused: NO_ASSERTIONS,
    doc: 'Subject claim of an assertion.',
  }),
  'sasl.oauthbearer.assertion.file': string(null, {
    importance: 'medium',
    unused: NO_ASSERTIONS,
    doc: 'File with an assertion that was made before.',
  }),
  'sasl.oauthbearer.assertion.private.key.file': string(null, {
    importance: 'medium',
    unused: NO_ASSERTIONS,
    doc: 'File with the key that signs assertions.',
  }),
  'sasl.oauthbearer.assertion.private.key.passphrase': password({
    importance: 'medium',
    unused: NO_ASSERTIONS,
    doc: 'Password of the key that signs assertions.',
  }),
  'sasl.oauthbearer.assertion.template.file': string(null, {
    importance: 'medium',
    unused: NO_ASSERTIONS,
    doc: 'File with the template of an assertion.',
  }),
  'sasl.oauthbearer.token.endpoint.url': string(null, {
    importance: 'medium',
    doc: 'URL of the identity provider that issues tokens, with https:// (for http:// see sasl.oauthbearer.allowed.urls); or file:// for a file that holds a token.',
  }),
  'sasl.oauthbearer.allowed.urls': list('', {
    importance: 'low',
    ours: true,
    doc: 'Exact http:// addresses of other machines from which keys and tokens may be read, although that traffic is not protected. Default: -Dorg.apache.kafka.sasl.oauthbearer.allowed.urls in KAFKA_OPTS.',
  }),
  'sasl.oauthbearer.jwks.endpoint.url': string(null, {
    importance: 'medium',
    doc: 'URL of the keys (JWKS) that verify tokens, with https:// or file:// (for http:// see sasl.oauthbearer.allowed.urls). If your own CA has signed the certificate of the server, set the option ssl.truststore.location in sasl.jaas.config, or the environment variable NODE_EXTRA_CA_CERTS.',
  }),
  'sasl.oauthbearer.jwks.endpoint.refresh.ms': long(3_600_000, {
    importance: 'low',
    doc: 'How often the keys that verify tokens are fetched again.',
  }),
  'sasl.oauthbearer.jwks.endpoint.retry.backoff.ms': long(100, {
    importance: 'low',
    doc: 'Pause before a failed fetch of the keys that verify tokens is tried again.',
  }),
  'sasl.oauthbearer.jwks.endpoint.retry.backoff.max.ms': long(10_000, {
    importance: 'low',
    doc: 'Maximum pause before a failed fetch of the keys that verify tokens is tried again.',
  }),
  'sasl.oauthbearer.clock.skew.seconds': int(30, {
    importance: 'low',
    doc: 'Clock difference that is allowed when the times of a token are checked.',
  }),
  'sasl.oauthbearer.expected.audience': list('', {
    importance: 'high',
    doc: 'Audiences that a token must have one of.',
  }),
  'sasl.oauthbearer.allow.unverified.audience': boolean(false, {
    importance: 'medium',
    doc: 'Whether tokens for any audience are accepted.',
  }),
  'sasl.oauthbearer.expected.issuer': string(null, {
    importance: 'high',
    doc: 'Issuer that a token must have.',
  }),
  'sasl.oauthbearer.allow.unverified.issuer': boolean(false, {
    importance: 'medium',
    doc: 'Whether tokens from any issuer are accepted.',
  }),
});
