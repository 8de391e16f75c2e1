import assert from 'node:assert/strict';
import { test } from 'node:test';
import { EndTxn } from '../../src/messages/26_end_txn.ts';
import { DescribeTransactions } from '../../src/messages/65_describe_transactions.ts';
import { saltPassword, scramCredential } from '../../src/security/scram_credential.ts';
import { openClient } from '../support/secured_world.ts';
import { FixtureWorld } from './fixture_world.ts';
import { ENDS, FIRST_RELEASE, missing, RELEASES, RELEASES_WITH_COPIES } from './releases.ts';
import { readCopies } from './sample_copies.ts';
import { fetchSample, PASSWORD, readSample, sender } from './sample_data.ts';

for (const release of RELEASES) {
  for (const end of ENDS) {
    test(`the data of a ${end} node of ${release} reads as it did there`, async () => {
      const world = await FixtureWorld.open(release, end);
      const send = sender(openClient(world, 'test', undefined));
      const answers = [
        ...(await world.time.run(readSample(send, release))),
        ...(RELEASES_WITH_COPIES.includes(release) ? await world.use(readCopies) : []),
      ];
      assert.deepEqual(missing(world.fixture.answers, answers), []);
      assert.deepEqual(world.errors, []);
      if (release === FIRST_RELEASE) return;
      const mechanism = 'SCRAM-SHA-512';
      const stored = world.machine(1).services!.credentials.scram(mechanism, 'ann')!;
      const { storedKey } = scramCredential(mechanism, saltPassword(mechanism, PASSWORD, stored), stored);
      assert.deepEqual(Buffer.from(stored.storedKey), Buffer.from(storedKey), 'the password is valid');
      const { transactionStates } = await world.time.run(
        send(DescribeTransactions, 0, { transactionalIds: ['open'] }),
      );
      await world.time.run(send(EndTxn, 5, { ...transactionStates[0]!, committed: true }));
      await world.time.advance(1_000);
      const [, transactional] = await world.time.run(fetchSample(send, 1));
      assert.equal(transactional?.lastStableOffset, 6n, 'the open transaction can be committed');
    });
  }
}
