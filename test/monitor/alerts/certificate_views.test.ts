import assert from 'node:assert/strict';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { test } from 'node:test';
import { makeIdentity, pemOf } from '../../../src/cli/secure/certificates.ts';
import {
  certificateViews,
  refusedCertificates,
} from '../../../src/monitor/alerts/views/certificate_views.ts';
import { AUTHORITY } from '../../io/tls/tls_files.ts';
import { MonitoredNode } from '../../support/monitored_node.ts';
import { until } from '../../support/until.ts';

const DAY_MS = 86_400_000;
const certificate = (subject: string, days: number) => ({ subject, validUntilMs: days * DAY_MS });

test('a certificate of several listeners is shown once, with its first end', () => {
  const listeners = [
    {
      name: 'A',
      tls: { certificates: [certificate('CN=a', 20), certificate('CN=ca', 300)], problem: 'bad' },
    },
    { name: 'B', tls: { certificates: [certificate('CN=a', 12)], problem: undefined } },
  ];
  assert.deepEqual(certificateViews(listeners, 10 * DAY_MS), [
    { subject: 'CN=a', daysLeft: 2 },
    { subject: 'CN=ca', daysLeft: 290 },
  ]);
  assert.deepEqual(refusedCertificates(listeners), [{ listener: 'A', problem: 'bad' }]);
});

test('a node tells that a certificate ends, and that the new one is refused', async () => {
  const folder = fs.mkdtempSync(path.join(os.tmpdir(), 'odradek-certificate-'));
  const file = path.join(folder, 'broker.pem');
  const ending = (days: number) =>
    pemOf(
      makeIdentity({ name: 'broker', days, nowMs: Date.now(), hosts: ['localhost', '127.0.0.1'] }, AUTHORITY),
    );
  fs.writeFileSync(file, ending(3));
  const node = await MonitoredNode.start(
    'listener.security.protocol.map=PLAINTEXT:SSL,CONTROLLER:PLAINTEXT',
    `ssl.keystore.location=${file}`,
    `ssl.truststore.certificates=${pemOf(AUTHORITY)}`,
    'alert.certificate.refused.for.ms=0',
  );
  const firing = (name: string) =>
    node.monitor.alerting!.alerts.some(
      ({ labels, resolvedMs }) => labels['alertname'] === name && resolvedMs === undefined,
    );
  await until(() => firing('CertificateExpirationImminent'));
  assert.equal(firing('CertificateRefused'), false);
  fs.writeFileSync(file, 'half of a f');
  await until(() => firing('CertificateRefused'));
  fs.writeFileSync(file, ending(90));
  await until(() => !firing('CertificateRefused') && !firing('CertificateExpirationImminent'));
  await node.stop();
  fs.rmSync(folder, { recursive: true });
});
