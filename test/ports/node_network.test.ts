import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { after } from 'node:test';
import { NodeDisk } from '../../src/io/node_disk.ts';
import { NodeNetwork } from '../../src/io/node_network.ts';
import { canSendFiles } from '../../src/io/system_calls.ts';
import type { DiskFile } from '../../src/model/ports.ts';
import { SimulatedClock } from '../../src/simulation/simulated_clock.ts';
import { SimulatedLogger } from '../../src/simulation/simulated_logger.ts';
import { SimulatedTime } from '../../src/simulation/simulated_time.ts';
import { overLoopback } from './loopback.ts';
import { testNetwork } from './network_contract.ts';

const folder = fs.mkdtempSync(path.join(os.tmpdir(), 'odradek-network-'));
after(() => fs.rmSync(folder, { recursive: true }));

function fileOf(content: Buffer): DiskFile {
  const file = new NodeDisk().open(path.join(folder, 'file'), 'create');
  file.write(0, [content]);
  return file;
}

testNetwork('the real network', () => {
  const network = new NodeNetwork(new SimulatedLogger(new SimulatedClock(new SimulatedTime())));
  return { ...overLoopback(network), fileOf: canSendFiles() ? fileOf : undefined };
});
