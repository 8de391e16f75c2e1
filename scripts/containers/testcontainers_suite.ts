import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { certificatesFor } from './certificates.ts';
import { cleanUp, exec, IMAGE, podman, serveDockerApi, workPath, writeFolder } from './podman.ts';

Object.assign(process.env, {
  // These two would pull images.
  TESTCONTAINERS_RYUK_DISABLED: 'true',
  TESTCONTAINERS_CHECKS_DISABLE: 'true',
  TESTCONTAINERS_HOST_OVERRIDE: 'localhost',
});
before(serveDockerApi);
after(cleanUp);

test('Testcontainers for Node starts the image, also with SASL and TLS', async context => {
  // The module waits for the health check, which podman runs only under systemd.
  const checks = 'podman ps --quiet | xargs -rn1 podman healthcheck run || true';
  const timer = setInterval(() => void exec('sh', '-c', checks), 5_000);
  context.after(() => clearInterval(timer));
  const folder = writeFolder('secrets', certificatesFor('localhost'));
  const files = '-inkey key -in certificate -out store -passout pass:of-the-store';
  await exec('env', '-C', folder, 'openssl', 'pkcs12', '-export', ...files.split(' '));
  const alias = 'localhost/odradek:8.0.0';
  await podman('tag', IMAGE, alias);
  const printed = await exec('node', workPath('node/start.js'), alias, `${folder}/store`, `${folder}/ca`);
  assert.match(printed, /port 9093: offset 0.*port 9096: offset 0/s);
});

test('Testcontainers for Java starts the image with both of its classes', async () => {
  // Podman 4 has an older API than the module's default.
  const options = [
    '-Dapi.version=1.41',
    '-XX:TieredStopAtLevel=1',
    '-cp',
    workPath('java/target/dependency/*'),
  ];
  assert.match(
    await exec('java', ...options, workPath('java/Start.java'), IMAGE),
    /apache-0@0\s+confluent-0@0/,
  );
});
