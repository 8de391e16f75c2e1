import assert from 'node:assert/strict';
import path from 'node:path';
import { test } from 'node:test';
import { EndTxn } from '../../src/messages/26_end_txn.ts';
import { DescribeTransactions } from '../../src/messages/65_describe_transactions.ts';
import { saltPassword, scramCredential } from '../../src/security/scram_credential.ts';
import { SimulatedClock } from '../../src/simulation/simulated_clock.ts';
import { SingleNode } from '../support/single_node.ts';
import { FIRST_RELEASE, type Files, missing, RELEASES, readFixture } from './releases.ts';
import { fetchSample, PASSWORD, readSample, sampleSettings, sender } from './sample_data.ts';

/** Starts a node on the files. Its clock is simulated, so nothing in them expires as the years pass. */
async function startOn(files: Files, release: string): Promise<SingleNode> {
  const node = await SingleNode.start(sampleSettings(release));
  node.kill();
  const disk = node.disk.mount(new SimulatedClock(node.time));
  disk.removeDirectory('/data');
  for (const [name, content] of Object.entries(files)) {
    disk.makeDirectory(path.posix.dirname(`/data/${name}`));
    disk.open(`/data/${name}`, 'create').write(0, [Buffer.from(content, 'base64')]);
  }
  disk.kill();
  await node.restart();
  return node;
}

for (const release of RELEASES) {
  for (const end of ['stopped', 'killed'] as const) {
    test(`the data of a ${end} node of ${release} reads as it did there`, async () => {
      const fixture = readFixture(release);
      const node = await startOn(fixture[end], release);
      const send = sender(node.openClient());
      assert.deepEqual(missing(fixture.answers, await node.time.run(readSample(send, release))), []);
      assert.deepEqual(
        node.logger.lines.filter(({ level }) => level === 'error'),
        [],
      );
      if (release === FIRST_RELEASE) return;
      const mechanism = 'SCRAM-SHA-512';
      const stored = node.services.credentials.scram(mechanism, 'ann')!;
      const { storedKey } = scramCredential(mechanism, saltPassword(mechanism, PASSWORD, stored), stored);
      assert.deepEqual(Buffer.from(stored.storedKey), Buffer.from(storedKey), 'the password is valid');
      const { transactionStates } = await node.time.run(
        send(DescribeTransactions, 0, { transactionalIds: ['open'] }),
      );
      await node.time.run(send(EndTxn, 5, { ...transactionStates[0]!, committed: true }));
      await node.time.advance(1_000);
      const [, transactional] = await node.time.run(fetchSample(send, 1));
      assert.equal(transactional?.lastStableOffset, 6n, 'the open transaction can be committed');
    });
  }
}
