import { alterConfigs } from '../../../client/admin/configs.ts';
import type { ClusterClient } from '../../../client/cluster_client.ts';
import { wait } from '../../../model/wait.ts';
import type { SeededRandom } from '../../seeded_random.ts';
import type { World } from '../../world/world.ts';
import type { ClientMachine } from '../client_machine.ts';
import type { WorkloadTopic } from '../workload_topic.ts';
import { CONSUMER_SESSION_MS, OVERLAP_MS } from './group_witness.ts';
import { type GroupProtocol, VanishingMember } from './vanishing_member.ts';

interface TakeoverOptions {
  readonly world: World;
  readonly random: SeededRandom;
  readonly machines: readonly ClientMachine[];
  readonly topic: WorkloadTopic;
}

/** `disconnect.timeout.ms` of the groups. */
const DISCONNECT_MS = 1_000;
/** A member that lasts this long after its last request was not removed for its connections. */
const LATE_MS = CONSUMER_SESSION_MS - OVERLAP_MS;
/** A coordinator may still move after the faults, and then a member keeps its session. */
const CALM_ATTEMPTS = 4;

/**
 * A group with `disconnect.timeout.ms`, in which each member takes over from one that has fallen silent. Checks that no
 * member is removed too early, that the commits of a removed one are refused, and that a closed connection is noticed.
 */
export class TakeoverWorkload {
  readonly #options: TakeoverOptions;
  readonly #protocol: GroupProtocol;
  readonly #groupId: string;
  readonly #client: ClusterClient;
  readonly #rounds: Promise<void>;
  #holder: VanishingMember | undefined;
  #count = 0;
  #isEnding = false;

  constructor(options: TakeoverOptions, protocol: GroupProtocol) {
    this.#options = options;
    this.#protocol = protocol;
    this.#groupId = `takeover-${protocol}`;
    this.#client = options.random.pick(options.machines).connect(this.#groupId);
    this.#rounds = this.#run();
  }

  async #run(): Promise<void> {
    const { random } = this.#options;
    const resource = { type: 'group' as const, name: this.#groupId };
    const changes = [
      { key: 'disconnect.timeout.ms', operation: 'set' as const, value: String(DISCONNECT_MS) },
    ];
    while ((await alterConfigs(this.#client, resource, changes)) !== undefined)
      await wait(this.#client.ports.clock, DISCONNECT_MS);
    while (!this.#isEnding)
      await this.#replace({ closes: random.chance(0.8), isNextStatic: random.chance(0.25) });
  }

  /** To be called when the faults are over. */
  async end(): Promise<void> {
    const { world } = this.#options;
    this.#isEnding = true;
    await this.#rounds;
    await this.#replace({ closes: true });
    const silentMs = await this.#replace({ closes: false });
    if (silentMs < LATE_MS)
      world.fail(`A connected member of ${this.#groupId} was removed after ${silentMs} ms`);
    for (let attempt = 1; (await this.#replace({ closes: true })) >= LATE_MS; attempt++) {
      if (attempt === CALM_ATTEMPTS) throw new Error(`${this.#groupId} does not notice closed connections`);
    }
    this.#client.close();
  }

  /** @returns the time from the holder's last request until its successor has the partitions */
  async #replace({
    closes,
    isNextStatic = false,
  }: {
    closes: boolean;
    isNextStatic?: boolean;
  }): Promise<number> {
    const { topic, world } = this.#options;
    const [client, groupId, last] = [this.#client, this.#groupId, this.#holder];
    if (closes) last?.disconnect();
    const name = `${groupId}-${++this.#count}`;
    this.#holder = new VanishingMember({
      client,
      groupId,
      protocol: this.#protocol,
      topic,
      name,
      isStatic: isNextStatic,
    });
    await this.#holder.takeOver();
    if (last === undefined) return 0;
    const silentMs = client.ports.clock.monotonicMs() - last.heardMs;
    const { isStatic, name: lastName } = last.options;
    // A fault may break the connection of a member that keeps it.
    if (silentMs < (isStatic ? LATE_MS : DISCONNECT_MS))
      world.fail(
        `${lastName}${isStatic ? ', which is static,' : ''} lost its partitions after ${silentMs} ms`,
      );
    last.disconnect();
    if (await last.commit())
      world.fail(`${lastName} has committed an offset after ${name} got its partitions`);
    return silentMs;
  }
}
