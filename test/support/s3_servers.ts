/*
 * Real S3 servers on loopback, with dummy keys. Their programs must be in the PATH; `.ci/run --long` installs them, and
 * sets ODRADEK_TEST_S3=required so that no test is skipped.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { CreateBucketCommand, type S3Client } from '@aws-sdk/client-s3';
import { freePorts } from '../../harness/free_ports.ts';
import { createClient, DeleteObjectCommand, PutObjectCommand } from '../../src/io/stores/s3_client.ts';
import type { S3Location } from '../../src/model/object_store.ts';
import { until } from './until.ts';

const credentials = { accessKeyId: 'dummy-key', secretAccessKey: 'dummy-secret' };

/** The environment of processes that use these servers. */
export const S3_ENVIRONMENT = {
  AWS_ACCESS_KEY_ID: credentials.accessKeyId,
  AWS_SECRET_ACCESS_KEY: credentials.secretAccessKey,
  AWS_EC2_METADATA_DISABLED: 'true',
};

const WEED_PORTS = ['s3', 'master', 'volume', 'filer'].flatMap(part => [`${part}.port`, `${part}.port.grpc`]);

const ARGUMENTS = {
  weed: (folder, ports) => [
    'server',
    `-dir=${folder}`,
    '-ip=127.0.0.1',
    '-ip.bind=127.0.0.1',
    '-master.telemetry=false',
    '-master.peers=none',
    '-s3',
    '-s3.port.iceberg=0',
    '-master.volumeSizeLimitMB=256',
    '-volume.max=100',
    ...WEED_PORTS.map((name, at) => `-${name}=${ports[at]}`),
  ],
  moto_server: (_, [port]) => ['-H', '127.0.0.1', '-p', String(port)],
  rclone: (folder, [port]) => [
    'serve',
    's3',
    folder,
    '--addr',
    `127.0.0.1:${port}`,
    '--auth-key',
    `${credentials.accessKeyId},${credentials.secretAccessKey}`,
  ],
} satisfies Record<string, (folder: string, ports: number[]) => string[]>;

type Program = keyof typeof ARGUMENTS;

interface S3Server {
  /** An empty prefix, with the keys. */
  readonly location: S3Location;
  /** The same for `backup.url`, which takes the keys from {@link S3_ENVIRONMENT}. */
  readonly url: string;
  readonly client: S3Client;
  stop(): Promise<void>;
}

/** The `skip` option of a test that needs this server. */
export function skipWithout(program: Program): string | false {
  const folders = (process.env.PATH ?? '').split(path.delimiter);
  const isInstalled = folders.some(folder => fs.existsSync(path.join(folder, program)));
  return isInstalled || process.env.ODRADEK_TEST_S3 === 'required' ? false : `${program} is not installed`;
}

/** @param isAside whether to take only idle CPU time and no disk, to stand in for another machine. Needs Linux */
export async function startS3Server(program: Program, { isAside = false } = {}): Promise<S3Server> {
  process.env.AWS_EC2_METADATA_DISABLED = 'true';
  const folder = fs.mkdtempSync(path.join(isAside ? '/dev/shm' : os.tmpdir(), 'odradek-s3-'));
  const ports = await freePorts(WEED_PORTS.length);
  const [file, ...args] = [...(isAside ? ['chrt', '--idle', '0'] : []), program];
  const child = spawn(file!, [...args, ...ARGUMENTS[program](folder, ports)], {
    detached: isAside,
    cwd: folder,
    env: { ...process.env, ...S3_ENVIRONMENT, TMPDIR: folder },
    stdio: ['ignore', 'ignore', 'pipe'],
  });
  let output = '';
  child.stderr.on('data', chunk => {
    output = (output + chunk).slice(-2_000);
  });
  await once(child, 'spawn');
  // Linux shares the cores among sessions before it looks at the priorities of their processes.
  const session = `/proc/${child.pid}/autogroup`;
  if (isAside && fs.existsSync(session)) fs.writeFileSync(session, '19');
  const exited = once(child, 'exit');
  const kill = () => child.kill('SIGKILL');
  process.once('exit', kill);
  const endpoint = `http://127.0.0.1:${ports[0]}`;
  const location: S3Location = { kind: 's3', bucket: 'odradek', prefix: 'test/', endpoint, credentials };
  const client = await createClient(location);
  const stop = async (): Promise<void> => {
    client.destroy();
    kill();
    await exited;
    process.off('exit', kill);
    fs.rmSync(folder, { recursive: true, force: true });
  };
  const probe = { Bucket: location.bucket, Key: 'probe' };
  const takesWrites = async (): Promise<boolean> => {
    await client.send(new CreateBucketCommand(probe)).catch(() => {});
    await client.send(new PutObjectCommand({ ...probe, Body: Buffer.alloc(4_096) }));
    await client.send(new DeleteObjectCommand(probe));
    return true;
  };
  try {
    await until(() => takesWrites().catch(() => false), {
      timeoutMs: 90_000,
      what: () => `${output}\n${program}`,
    });
  } catch (error) {
    await stop();
    throw error;
  }
  return { location, url: `s3://odradek/test?endpoint=${endpoint}`, client, stop };
}
