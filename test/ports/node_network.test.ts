import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { after } from 'node:test';
import { NodeDisk } from '../../src/io/node_disk.ts';
import { NodeNetwork } from '../../src/io/node_network.ts';
import { canSendFiles, hasLowWater } from '../../src/io/system_calls.ts';
import type { DiskFile } from '../../src/model/ports.ts';
import { SimulatedClock } from '../../src/simulation/simulated_clock.ts';
import { SimulatedLogger } from '../../src/simulation/simulated_logger.ts';
import { SimulatedTime } from '../../src/simulation/simulated_time.ts';
import { testNetwork } from './network_contract.ts';

const folder = fs.mkdtempSync(path.join(os.tmpdir(), 'odradek-network-'));
after(() => fs.rmSync(folder, { recursive: true }));

function fileOf(content: Buffer): DiskFile {
  const file = new NodeDisk().open(path.join(folder, 'file'), 'create');
  file.write(0, [content]);
  return file;
}

testNetwork(
  'the real network',
  () => {
    const network = new NodeNetwork(new SimulatedLogger(new SimulatedClock(new SimulatedTime())));
    const turn = (): Promise<void> => new Promise(resolve => setTimeout(resolve, 1));
    return {
      server: network,
      client: network,
      host: '127.0.0.1',
      // An address from a block that is reserved for documentation.
      foreignHost: '192.0.2.1',
      fileOf: canSendFiles() ? fileOf : undefined,
      run: promise => promise,
      until: async condition => {
        while (!condition()) await turn();
      },
      settle: async () => {
        for (let count = 0; count < 5; count++) await turn();
      },
    };
  },
  { holdsBack: hasLowWater() },
);
