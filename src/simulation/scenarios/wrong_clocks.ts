import { listGroups } from '../../client/admin/groups.ts';
import { listTransactions } from '../../client/admin/transactions.ts';
import { TransactionalProducer } from '../../client/transaction/transactional_producer.ts';
import { Errors } from '../../model/error_codes.ts';
import { failed } from '../../model/failure.ts';
import { asOffset, asPartitionIndex } from '../../model/ids.ts';
import { wait } from '../../model/wait.ts';
import { ClientMachine } from '../workload/client_machine.ts';
import type { WorldNode } from '../world/world_node.ts';
import { ensureTopic, type Scenario, type ScenarioContext } from './scenario.ts';

const YEAR_MS = 365 * 86_400_000;
const MAX_WRONG_MS = 20_000;
/** Nodes compare their clocks in less time, so two wrong ones never form a majority. */
const CALM_MS = 5_000;
const MAX_STOP_MS = 10_000;
const TOPIC = 'kept';
const PARTITION = asPartitionIndex(0);
const CONFIGS = { 'cleanup.policy': 'compact,delete', 'segment.ms': '500', 'min.cleanable.dirty.ratio': '0' };
const OWNER = { owner: 'User:keeper', requester: 'User:keeper' };

/**
 * The clock of one node at a time is a year ahead or behind, also when the node starts. Clients keep creating things
 * that expire after a day or more: records, tombstones, producers, transactional ids, committed offsets and delegation
 * tokens. A run takes minutes, so all of them must still exist at its end.
 */
export const WRONG_CLOCKS: Scenario = {
  properties: [
    'log.initial.task.delay.ms=0',
    'log.retention.check.interval.ms=500',
    'log.cleaner.backoff.ms=1000',
    'producer.id.expiration.check.interval.ms=500',
    'offsets.retention.check.interval.ms=500',
    'transaction.remove.expired.transaction.cleanup.interval.ms=500',
    'delegation.token.expiry.check.interval.ms=500',
    'delegation.token.secret.key=simulated',
  ],
  // Two wrong clocks may be a majority.
  forbids: ['clock jump'],
  run(context) {
    const clocks = new WrongClocks(context);
    const created = clocks.create();
    return { ended: clocks.disturb(), check: () => created.then(() => clocks.check()) };
  },
};

class WrongClocks {
  readonly #context: ScenarioContext;
  readonly #machine: ClientMachine;
  /** Committed transactions. Each has a transactional id and a group of this name. */
  readonly #kept: { readonly name: string; readonly producerId: bigint }[] = [];
  readonly #tokens: string[] = [];

  constructor(context: ScenarioContext) {
    this.#context = context;
    this.#machine = new ClientMachine(context.world, 'keeper');
  }

  async disturb(): Promise<void> {
    const { isOver, random, world } = this.#context;
    const { clock } = this.#machine;
    for (await wait(clock, CALM_MS); !isOver(); await wait(clock, CALM_MS)) {
      const node = world.nodes[random.below(world.nodes.length)]!;
      const byMs = random.chance(0.6) ? YEAR_MS : -YEAR_MS;
      const isAtStart = node.isServing && random.chance(0.4);
      world.trace.note('world', 'wrong clock', { node: node.id, byMs, isAtStart });
      const known = this.#keptAt(node, 0n);
      const knownEnd = this.#logOf(node)?.endOffset ?? 0n;
      // After a clean stop the producers come from a snapshot, and after a kill mostly from the records.
      if (isAtStart && random.chance(0.7)) await Promise.race([node.stop(), wait(clock, MAX_STOP_MS)]);
      if (isAtStart) node.kill();
      node.jumpWall(byMs);
      if (isAtStart) node.start();
      await wait(clock, MAX_WRONG_MS * random.fraction());
      this.#checkLog(node);
      const left = this.#keptAt(node, knownEnd);
      const gone = known?.find(id => left?.includes(id) === false);
      if (gone !== undefined) world.fail(`At ${node.name}, producer ${gone} expired early`);
      node.jumpWall(-byMs);
      world.trace.note('world', 'clock fixed', { node: node.id });
    }
  }

  async create(): Promise<void> {
    const { isOver, world } = this.#context;
    const { clock } = this.#machine;
    const client = this.#machine.connect('keeper');
    await ensureTopic({ client, clock, world }, { name: TOPIC, partitionCount: 1, configs: CONFIGS });
    for (let count = 0; !isOver(); count++) {
      const name = `kept-${count}`;
      const producer = new TransactionalProducer(client, {
        transactionalId: name,
        timeoutMs: 8_000,
        protocol: 2,
        producer: { lingerMs: 1, maxBlockMs: 4_000, deliveryTimeoutMs: 6_000 },
      });
      if (await commitTombstone(producer, name))
        this.#kept.push({ name, producerId: producer.identity!.producerId });
      await producer.close();
      // The controller may die before it answers.
      if (count % 4 === 0) void this.#createToken();
      await wait(clock, 700);
    }
    client.close();
  }

  /** Asks the controller directly, because the simulated clients don't authenticate. */
  async #createToken(): Promise<void> {
    const active = this.#context.world.nodes.find(
      node => node.isServing && node.process!.broker.isActiveController,
    );
    const request = { ownerPrincipalType: null, ownerPrincipalName: null, renewers: [], maxLifetimeMs: -1n };
    const token = await active?.process?.broker.parts.controller?.createDelegationToken(request, OWNER);
    if (token !== undefined && !failed(token) && token.errorCode === Errors.NONE)
      this.#tokens.push(token.tokenId);
  }

  #logOf({ services }: WorldNode) {
    const partition = services?.replicas.partition(TOPIC, PARTITION);
    return failed(partition) ? undefined : partition?.log;
  }

  /**
   * The producers of committed transactions that the node remembers.
   * @returns undefined while its log is not open, or lacks records below `endOffset` because its disk has lost them
   */
  #keptAt(node: WorldNode, endOffset: bigint): bigint[] | undefined {
    const log = this.#logOf(node);
    if (log === undefined || log.endOffset < endOffset || log.damage.producersRefusal !== undefined)
      return undefined;
    const isKept = (id: bigint) => this.#kept.some(({ producerId }) => producerId === id);
    return Array.from(log.producers, ({ producerId }) => producerId).filter(isKept);
  }

  #checkLog(node: WorldNode): void {
    const { world } = this.#context;
    const log = this.#logOf(node);
    if (log === undefined) return;
    if (log.logStartOffset > 0n) world.fail(`${node.name} deleted records of ${TOPIC} early`);
    if (log.expiry.endOffset > 0n) world.fail(`${node.name} expired tombstones or markers of ${TOPIC} early`);
  }

  async check(): Promise<void> {
    const { world } = this.#context;
    const demand = <T>(what: string, wanted: readonly T[], found: Iterable<T>): void => {
      const present = new Set(found);
      const gone = wanted.find(each => !present.has(each));
      if (gone !== undefined) world.fail(`${what} ${gone} expired early`);
    };
    const producerIds = this.#kept.map(({ producerId }) => producerId);
    for (const node of world.nodes) {
      this.#checkLog(node);
      demand(
        'The delegation token',
        this.#tokens,
        node.services!.metadata.image.delegationTokens.tokens.keys(),
      );
      const producers = this.#logOf(node)?.producers;
      if (producers !== undefined)
        demand(
          `At ${node.name}, producer`,
          producerIds,
          Array.from(producers, each => each.producerId),
        );
    }
    const names = this.#kept.map(({ name }) => name);
    const client = this.#machine.connect('keeper');
    const [groups, transactions] = [await listGroups(client), await listTransactions(client)];
    client.close();
    if (failed(groups) || failed(transactions)) {
      await wait(this.#machine.clock, 1_000);
      return await this.check();
    }
    demand(
      'The offset of group',
      names,
      groups.map(({ groupId }) => groupId),
    );
    demand(
      'The transactional id',
      names,
      transactions.map(({ transactionalId }) => transactionalId),
    );
  }
}

async function commitTombstone(producer: TransactionalProducer, name: string): Promise<boolean> {
  const place = { topic: TOPIC, partition: PARTITION };
  return (
    (await producer.begin()) === undefined &&
    !failed(await producer.send({ ...place, key: Buffer.from(name), value: null })) &&
    (await producer.sendOffsets({ groupId: name }, [{ ...place, offset: asOffset(0n) }])) === undefined &&
    (await producer.commit()) === undefined
  );
}
