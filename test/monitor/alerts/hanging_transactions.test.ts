import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DescribeTransactions } from '../../../src/messages/65_describe_transactions.ts';
import { ListTransactions } from '../../../src/messages/66_list_transactions.ts';
import { asProducerEpoch, asProducerId, NO_PRODUCER_ID } from '../../../src/model/ids.ts';
import { AlertEngine } from '../../../src/monitor/alerts/alert_engine.ts';
import { NODE_RULES, type NodeAlertView } from '../../../src/monitor/alerts/rules/node_rules.ts';
import { evaluate } from '../../../src/monitor/alerts/rules/rule.ts';
import {
  HangingTransactions,
  type WatchedParts,
} from '../../../src/monitor/alerts/views/hanging_transactions.ts';
import type { BrokerSettings } from '../../../src/settings/broker_settings.ts';
import { SimulatedClock } from '../../../src/simulation/simulated_clock.ts';
import { SimulatedTime } from '../../../src/simulation/simulated_time.ts';
import type { Transaction } from '../../../src/transaction/transaction.ts';
import { ImageBuilder } from '../../support/image_builder.ts';

const MINUTE_MS = 60_000;
const PRODUCER = asProducerId(7n);

/** A node whose partition orders-0 has an open transaction, and that coordinates the transactional id "payments". */
function world() {
  const time = new SimulatedTime();
  const clock = new SimulatedClock(time);
  const { image } = new ImageBuilder().broker(1).partition('__transaction_state', 0, { replicas: [1] });
  const settings = {
    interBrokerListenerName: 'PLAINTEXT',
    alertTransactionHangingSeverity: 'warning',
    alertTransactionHangingForMs: 5 * MINUTE_MS,
  } as BrokerSettings;
  const state = {
    /** Whether the partition has the transaction open. */
    isHeld: false,
    /** The transactional ids that coordinators know; undefined while they don't answer. */
    known: [] as readonly string[] | undefined,
    /** The transaction that this node coordinates. */
    own: undefined as Transaction | undefined,
    questions: 0,
  };
  const partition = {
    topic: 'orders',
    index: 0,
    isLeader: true,
    config: {},
    get log() {
      return { oldestTransaction: state.isHeld ? { producerId: PRODUCER, firstOffset: 5n } : undefined };
    },
  };
  const peers = {
    send: async (_: unknown, api: unknown) => {
      const { known } = state;
      if (api === ListTransactions) {
        state.questions++;
        const transactionStates = (known ?? []).map(transactionalId => ({ transactionalId }));
        return { errorCode: known === undefined ? 14 : 0, transactionStates };
      }
      assert.equal(api, DescribeTransactions);
      const topics = [{ topic: 'orders', partitions: [0] }];
      return { transactionStates: known!.map(() => ({ errorCode: 0, producerId: PRODUCER, topics })) };
    },
  };
  const shard = { unfinished: () => (state.own === undefined ? [] : [['payments', state.own]]) };
  const parts = {
    metadata: { image },
    node: { current: settings },
    peers,
    replicas: { partitions: () => [partition] },
    transactions: { shards: [shard] },
  } as unknown as WatchedParts;
  const watch = new HangingTransactions(clock);
  const engine = new AlertEngine();
  const rules = NODE_RULES.filter(({ name }) => name === 'TransactionHanging');
  /** Evaluates the rule every ten seconds. @returns the alerts at the end */
  const pass = async (ms: number) => {
    for (let passed = 0; passed < ms; passed += 10_000) {
      await time.advance(10_000);
      const view = { nodeId: 1, hangingTransactions: watch.look(parts) } as unknown as NodeAlertView;
      engine.step(clock.nowMs(), evaluate(rules, view, settings));
    }
    return engine.alerts.map(each => `${each.state}: ${each.annotations['command']}`);
  };
  return { clock, pass, state };
}

const ABORT_ORPHAN = 'odradek transaction abort --partition orders:0 --producer 7 --execute';

test('the alert for a transaction that no coordinator knows resolves when the transaction ends', async () => {
  const { pass, state } = world();
  state.isHeld = true;
  assert.deepEqual(await pass(MINUTE_MS), []);
  assert.equal(state.questions, 0, 'coordinators are not asked about short transactions');
  assert.deepEqual(await pass(MINUTE_MS), [`pending: ${ABORT_ORPHAN}`]);
  assert.deepEqual(await pass(5 * MINUTE_MS), [`firing: ${ABORT_ORPHAN}`]);
  state.isHeld = false;
  assert.deepEqual(await pass(10_000), [`resolved: ${ABORT_ORPHAN}`]);
  assert.equal(state.questions, 6, 'once a minute');
});

test('a long transaction that its coordinator knows is not reported', async () => {
  const { pass, state } = world();
  state.isHeld = true;
  state.known = ['payments'];
  assert.deepEqual(await pass(10 * MINUTE_MS), []);
  // A coordinator that does not answer may know the transaction.
  state.known = undefined;
  assert.deepEqual(await pass(10 * MINUTE_MS), []);
});

test('the alert for a transaction that its coordinator fails to abort resolves when the transaction ends', async () => {
  const { clock, pass, state } = world();
  state.own = {
    producerId: PRODUCER,
    producerEpoch: asProducerEpoch(0),
    previousProducerId: PRODUCER,
    nextProducerId: NO_PRODUCER_ID,
    timeoutMs: 2 * MINUTE_MS,
    state: 'Ongoing',
    partitions: new Map([['orders', new Set([0])]]),
    startedMs: clock.nowMs(),
    updatedMs: clock.nowMs(),
    protocol: 'v2',
  };
  const command = 'odradek transaction abort payments --execute';
  assert.deepEqual(await pass(3 * MINUTE_MS), []);
  assert.deepEqual(await pass(MINUTE_MS), [`pending: ${command}`]);
  assert.deepEqual(await pass(5 * MINUTE_MS), [`firing: ${command}`]);
  // The transaction is being aborted now.
  state.own = { ...state.own, state: 'PrepareAbort', updatedMs: clock.nowMs() };
  assert.deepEqual(await pass(10_000), [`resolved: ${command}`]);
});
