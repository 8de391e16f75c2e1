import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { CommittedBatch, QuorumListener } from '../../../src/raft/metadata_quorum.ts';
import type { BrokerProcess } from '../../../src/simulation/broker_process.ts';
import { METADATA_DIRECTORY } from '../../../src/simulation/invariants/damage_invariants.ts';
import { ReadAheadInvariant } from '../../../src/simulation/invariants/read_ahead_invariant.ts';
import { SimulatedClock } from '../../../src/simulation/simulated_clock.ts';
import type { WorldNode } from '../../../src/simulation/world/world_node.ts';
import { batchOf, LogWorld } from '../../support/log_world.ts';

test('metadata that is read ahead must be synced on a majority, not only written', async () => {
  const failures: string[] = [];
  const invariant = new ReadAheadInvariant(text => failures.push(text));
  const listeners: QuorumListener[] = [];
  const quorum = {
    status: { logEndOffset: 0n, voters: { voters: [1, 2, 3] } },
    register: (each: QuorumListener) => listeners.push(each),
  };
  const process = {
    services: { quorum },
    broker: { parts: { node: { current: { roles: ['controller'] } } } },
  };
  const bytes = batchOf('metadata');
  const batch = { baseOffset: 0n, lastOffset: 0n, epoch: bytes.readInt32BE(12) } as CommittedBatch;
  const syncs = ['a', 'b', 'c'].map(name => {
    const world = new LogWorld();
    const disk = world.device.mount(new SimulatedClock(world.time));
    disk.makeDirectory(METADATA_DIRECTORY);
    const file = disk.open(`${METADATA_DIRECTORY}/00000000000000000000.log`, 'create');
    file.write(0, [bytes]);
    invariant.opened({ name, disk: world.device } as WorldNode, process as unknown as BrokerProcess);
    return () => world.run(file.sync());
  });
  for (const sync of syncs.slice(1)) {
    await sync();
    listeners[0]!.committed([batch]);
  }
  assert.deepEqual(failures, ['a acts on metadata up to 0, which only 1 of 3 voters have on their disks']);
});
