/* The containers of the suites. run.ts has built the image and set podman's variables. */
import { type ChildProcess, spawn } from 'node:child_process';
import fs from 'node:fs';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { VERSION } from '../../src/model/version.ts';
import { run } from '../packed.ts';

export const HERE = path.resolve('scripts/containers');
export const BASE_IMAGE = 'localhost/odradek-base:latest';
export const IMAGE = `localhost/odradek:${VERSION}`;
const TIMEOUT_MS = 240_000;

export const exec = (file: string, ...args: string[]) =>
  run(file, args, { cwd: '.', node: process.execPath });
export const podman = async (...args: string[]) => (await exec('podman', ...args)).trim();
export const logsOf = (container: string) => exec('sh', '-c', 'podman logs "$0" 2>&1', container);

export function workPath(name: string): string {
  const folder = process.env['CONTAINER_TESTS'];
  if (folder === undefined) throw new Error('Start this suite with "npm run suite -- containers"');
  return path.join(folder, name);
}

/** Replaces a folder with one that has these files. */
export function writeFolder(name: string, files: Readonly<Record<string, string | Buffer>> = {}): string {
  const folder = workPath(name);
  fs.rmSync(folder, { recursive: true, force: true });
  fs.mkdirSync(folder, { recursive: true });
  for (const [file, content] of Object.entries(files)) fs.writeFileSync(path.join(folder, file), content);
  return folder;
}

/** Repeats an attempt until it succeeds. @throws its last error after the timeout */
export async function eventually<Result>(attempt: () => Result | Promise<Result>): Promise<Result> {
  const deadlineMs = performance.now() + TIMEOUT_MS;
  for (;;) {
    try {
      return await attempt();
    } catch (error) {
      if (performance.now() > deadlineMs) throw error;
      await sleep(1_000);
    }
  }
}

/** Runs a container's health check until it passes. Without systemd, podman does not run it by itself. */
export async function healthy(container: string): Promise<void> {
  const hasEnded = await eventually(async () => {
    if ((await podman('inspect', '--format={{.State.Running}}', container)) === 'false') return true;
    await podman('healthcheck', 'run', container);
    return false;
  }).catch(() => true);
  if (hasEnded) throw new Error(`${container} is not healthy:\n${await logsOf(container)}`);
}

const servers: ChildProcess[] = [];

/** Runs a program until {@link cleanUp}, with its output in a file of its name. */
export function startServer(file: string, ...args: string[]): void {
  const log = fs.openSync(workPath(`${file}.log`), 'w');
  servers.push(spawn(file, args, { stdio: ['ignore', log, log] }));
}

export async function serveDockerApi(): Promise<void> {
  const socket = workPath('podman.sock');
  fs.rmSync(socket, { force: true });
  startServer('podman', 'system', 'service', '--time=0', `unix://${socket}`);
  await eventually(() => fs.statSync(socket));
}

/** Removes all containers, volumes and networks of the suites' own storage. */
export async function removeContainers(): Promise<void> {
  if (workPath('storage') !== (await podman('info', '--format={{.Store.GraphRoot}}')))
    throw new Error("podman does not use the suites' storage");
  await podman('rm', '--all', '--force', '--time=0');
  await podman('volume', 'prune', '--force');
  await podman('network', 'prune', '--force');
}

export async function cleanUp(): Promise<void> {
  for (const server of servers) server.kill('SIGKILL');
  await removeContainers();
}
