import { spawn } from 'node:child_process';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import process from 'node:process';
import { parseHostPort } from '../src/settings/address.ts';
import { metadataOf } from './bench/own_client.ts';

const GIVE_UP_MS = 20_000;
/** Settings as most files have them, with any free ports. */
const SETTINGS = `# A node
process.roles=broker,controller
node.id=1
controller.quorum.voters=1@127.0.0.1:0
listeners=PLAINTEXT://127.0.0.1:0,CONTROLLER://127.0.0.1:0
controller.listener.names=CONTROLLER
listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT
http.listeners=http://127.0.0.1:0
`;

/**
 * Runs a node until it has answered a client, so that the next start finds the code that V8 compiled
 * (src/cli/code_cache.ts). If the node does not start, the next start compiles the code itself.
 */
export async function keepCode(): Promise<void> {
  const folder = fs.mkdtempSync(path.join(os.tmpdir(), 'odradek-build-'));
  const file = path.join(folder, 'server.properties');
  fs.writeFileSync(file, SETTINGS);
  const logDirs = `log.dirs=${path.join(folder, 'data')}`;
  const program = ['bin/odradek', 'serve', '--until-stdin-ends', '-c', file, '--override', logDirs];
  const own = Object.entries(process.env).filter(([name]) => !name.startsWith('KAFKA_'));
  const node = spawn(process.execPath, program, {
    env: { ...Object.fromEntries(own), ODRADEK_STATE_DIRECTORY: '' },
    stdio: ['pipe', 'pipe', 'ignore'],
    timeout: GIVE_UP_MS,
  });
  // The first output says that the node is ready.
  node.stdout.once('data', async (line: Buffer) => {
    const { listeners } = JSON.parse(String(line));
    await metadataOf(parseHostPort(listeners.PLAINTEXT)!).catch(() => {});
    node.stdin.end();
  });
  await new Promise(resolve => {
    node.once('error', resolve).once('close', resolve);
  });
  fs.rmSync(folder, { recursive: true, force: true });
}
