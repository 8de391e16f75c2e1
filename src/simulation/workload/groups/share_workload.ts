import { alterConfigs } from '../../../client/admin/configs.ts';
import { wait } from '../../../model/wait.ts';
import type { SeededRandom } from '../../seeded_random.ts';
import type { World } from '../../world/world.ts';
import type { ClientMachine } from '../client_machine.ts';
import type { WorkloadTopic } from '../workload_topic.ts';
import { GroupSeat } from './group_seat.ts';
import { ShareLedger } from './share_ledger.ts';
import { ShareReader } from './share_reader.ts';

interface ShareWorkloadOptions {
  readonly world: World;
  readonly random: SeededRandom;
  readonly machines: readonly ClientMachine[];
  readonly topic: WorkloadTopic;
  /** The end offset of the leader's log. */
  readonly endOffset: (partition: number) => bigint;
}

const GROUP = 'sharers';
const SEATS = 3;
const CHECK_INTERVAL_MS = 200;
/** High, so that records are seldom given up because answers were lost. */
export const SHARE_DELIVERY_LIMIT = 10;

/** A share group, whose members come and go. */
export class ShareWorkload {
  readonly #options: ShareWorkloadOptions;
  readonly #ledger: ShareLedger;
  #seats: readonly GroupSeat[] = [];

  constructor(options: ShareWorkloadOptions) {
    this.#options = options;
    this.#ledger = new ShareLedger(text => options.world.fail(text), { deliveryLimit: SHARE_DELIVERY_LIMIT });
  }

  /** Makes the group read the topic from its start. */
  async prepare(): Promise<void> {
    const client = this.#options.machines[0]!.connect('share-settings');
    const change = { key: 'share.auto.offset.reset', operation: 'set', value: 'earliest' } as const;
    while ((await alterConfigs(client, { type: 'group', name: GROUP }, [change])) !== undefined) {
      await wait(client.ports.clock, CHECK_INTERVAL_MS);
    }
    client.close();
  }

  start(): void {
    const { machines, random, topic } = this.#options;
    this.#seats = Array.from({ length: SEATS }, (_, seat) => {
      const machine = machines[seat % machines.length]!;
      const own = random.fork();
      const reader = { groupId: GROUP, topic: topic.name, machine, random: own, ledger: this.#ledger };
      return new GroupSeat({
        name: `${GROUP}-${seat}`,
        machine,
        random: own,
        open: name => new ShareReader({ ...reader, name }),
      });
    });
  }

  /** Resolves when every record of the topic was accepted, rejected or given up. */
  async end(): Promise<void> {
    for (const seat of this.#seats) seat.settle();
    while (!this.#isFinished()) await wait(this.#options.machines[0]!.clock, CHECK_INTERVAL_MS);
    await Promise.all(this.#seats.map(seat => seat.end()));
  }

  #isFinished(): boolean {
    const { endOffset, topic } = this.#options;
    for (let partition = 0; partition < topic.partitions; partition++) {
      const end = endOffset(partition);
      for (let offset = 0n; offset < end; offset++) {
        if (!this.#ledger.isFinished(`${partition} at ${offset}`)) return false;
      }
    }
    return true;
  }
}
