import { addController } from '../../client/admin/add_controller.ts';
import { removeController } from '../../client/admin/remove_nodes.ts';
import type { ClusterClient } from '../../client/cluster_client.ts';
import { type ErrorCode, Errors } from '../../model/error_codes.ts';
import { failed } from '../../model/failure.ts';
import { wait } from '../../model/wait.ts';
import { LOSSES } from '../faults/fault_kinds.ts';
import { ClientMachine } from '../workload/client_machine.ts';
import { countControllers, type Scenario, type ScenarioContext } from './scenario.ts';

const HOST = 'quorum-operator';
const MAX_PAUSE_MS = 15_000;
const RETRY_MS = 500;
const NAMED_WITHIN_MS = 20_000;

/** An operator removes a running controller from the quorum, and adds it again. In between, health must say that it has no vote. */
export const VOTERS: Scenario = {
  fits: shape => countControllers(shape) >= 3,
  // Two voters of which one has lost its disk never have a majority again.
  forbids: [...LOSSES, 'metadata flips'],
  run(context) {
    const operator = new VoterOperator(context);
    const working = operator.work();
    const repair = async () => {
      await working;
      await operator.undoLateRemovals();
      await operator.checkReport();
    };
    return { needsAllNodes: true, repair };
  },
};

class VoterOperator {
  readonly #context: ScenarioContext;
  readonly #machine: ClientMachine;
  /** When the last removal of each voter began. */
  readonly #removedAtMs = new Map<number, number>();

  constructor(context: ScenarioContext) {
    this.#context = context;
    this.#machine = new ClientMachine(context.world, HOST);
  }

  async work(): Promise<void> {
    const { isOver, random } = this.#context;
    const pause = () => wait(this.#machine.clock, MAX_PAUSE_MS * random.fraction());
    for (await pause(); !isOver(); await pause()) await this.#without(pause);
  }

  /** A request whose packets were lost may arrive after its controller was added again. To be called with sound links. */
  async undoLateRemovals(): Promise<void> {
    const { network, nodes, time } = this.#context.world;
    const hosts = [HOST, ...nodes.filter(({ isLost }) => !isLost).map(({ name }) => name)];
    const lastMs = Math.max(...hosts.flatMap(from => hosts.map(to => network.link(from, to).lastResendMs)));
    await wait(this.#machine.clock, Math.max(0, lastMs + RETRY_MS - time.nowMs));
    for (const [id, atMs] of this.#removedAtMs) if (lastMs > atMs) await this.#add(id);
  }

  checkReport(): Promise<void> {
    const { nodes, time } = this.#context.world;
    return this.#without(async () => {
      const endMs = time.nowMs + NAMED_WITHIN_MS;
      for (;;) {
        const silent = nodes
          .filter(({ isLost }) => !isLost)
          .find(
            ({ process }) =>
              process?.node.monitor
                .clusterHealth()
                ?.reasons.some(({ what }) => what === 'ControllerNotVoter') !== true,
          );
        if (silent === undefined) return;
        if (time.nowMs > endMs)
          throw new Error(`Truth: ${silent.name} does not say that a controller has no vote`);
        await wait(this.#machine.clock, RETRY_MS);
      }
    });
  }

  /** Takes the vote from a controller while `meanwhile` runs. */
  async #without(meanwhile: () => Promise<void>): Promise<void> {
    const { random, world } = this.#context;
    const { id } = random.pick(world.controllers);
    world.trace.note('operator', 'removes a voter', { node: id });
    this.#removedAtMs.set(id, world.time.nowMs);
    await this.#insist(client => removeController(client, id), Errors.VOTER_NOT_FOUND);
    await meanwhile();
    await this.#add(id);
  }

  async #add(id: number): Promise<void> {
    this.#context.world.trace.note('operator', 'adds a voter', { node: id });
    await this.#insist(client => addController(client, id), Errors.DUPLICATE_VOTER);
  }

  /** @param done the error after an earlier attempt has succeeded */
  async #insist(change: (client: ClusterClient) => Promise<unknown>, done: ErrorCode): Promise<void> {
    for (; ; await wait(this.#machine.clock, RETRY_MS)) {
      const client = this.#machine.connect(HOST);
      const result = await change(client);
      client.close();
      if (!failed(result) || result.code === done) return;
      this.#context.world.trace.note('operator', 'cannot change the voters', { error: result.message });
    }
  }
}
