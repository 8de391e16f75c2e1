/* Alerts and log lines about damage on the nodes' disks. A run that damages nothing must have none. */
import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { promisify } from 'node:util';
import type { Alert } from '../src/console/api/alerts.ts';
import { hostOf } from './chaos_cluster.ts';
import type { Session } from './session.ts';

const DAMAGE_ALERTS = ['DamagedFiles', 'DamagedRecords'];
const DAMAGE_MESSAGE = 'Found a damaged file';
/** The default of `http.listeners`, on each node's own host. */
const ALERTS_URL = 'http://127.0.0.1:9080/api/v1/alerts';
/** Prints the body of each URL among its arguments on a line. */
const DOWNLOAD = `
import sys, urllib.request
direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
for url in sys.argv[1:]: print(direct.open(url, timeout=10).read().decode())`;

/**
 * The alerts about damage that a node has fired since its start. Its log would lack those that are inhibited, or that
 * still wait for their notification.
 */
export async function damageAlerts({ cluster: { lab } }: Session, id: number): Promise<string[]> {
  const download = { file: 'python3', args: ['-c', DOWNLOAD, ALERTS_URL, `${ALERTS_URL}/history`] };
  const { file, args } = lab.on(hostOf(id), download);
  const { stdout } = await promisify(execFile)(file, args);
  return stdout
    .trim()
    .split('\n')
    .flatMap(line => (JSON.parse(line) as { alerts: Alert[] }).alerts)
    .filter(({ name, state }) => DAMAGE_ALERTS.includes(name) && state !== 'pending')
    .map(({ name, text }) => `node ${id} fired ${name}: ${text}`);
}

/** The lines about damaged files in a node's log, from all its starts. */
export function damageInLog({ cluster }: Session, id: number): string[] {
  return readFileSync(cluster.nodes[id - 1]!.logPath, 'utf8')
    .split('\n')
    .filter(line => line.includes(DAMAGE_MESSAGE))
    .map(line => `node ${id} logged ${line}`);
}
