import { inputPath } from '../../disaster_recovery/marks.ts';
import {
  type DisasterRecoveryOutcome,
  type DisasterRecoveryRequest,
  recoverFromDisaster,
} from '../../disaster_recovery/recover_from_disaster.ts';
import { assert } from '../../model/assert.ts';
import { Errors } from '../../model/error_codes.ts';
import { type Failure, failed } from '../../model/failure.ts';
import { loadConfiguration } from '../../settings/configuration.ts';
import type { SeededRandom } from '../seeded_random.ts';
import { SimulatedProcess } from '../simulated_process.ts';
import type { World } from '../world/world.ts';
import type { WorldNode } from '../world/world_node.ts';

const COMMAND_MS = 60_000;
/** A command changes the disk about this often. */
const CHANGES = 90;
const DEFAULTS = {
  task: 'recover',
  saved: [],
  execute: false,
  emptiesLost: true,
  ignoresUnidentified: false,
} as const;

/** Runs `odradek cluster recover` on the machines of a world. */
export class Operator {
  readonly #world: World;
  readonly #random: SeededRandom;

  constructor(world: World, random: SeededRandom) {
    this.#world = world;
    this.#random = random;
  }

  /**
   * @param changes the number of changes of the disk after which the command is interrupted
   * @returns undefined if it was
   */
  async run(
    node: WorldNode,
    request: Partial<DisasterRecoveryRequest>,
    changes = Infinity,
  ): Promise<DisasterRecoveryOutcome | Failure | undefined> {
    const world = this.#world;
    const configuration = loadConfiguration({ overrides: world.propertiesOf(node.id), hostname: node.name });
    assert('settings' in configuration, 'the settings of a simulated node are valid');
    const process = new SimulatedProcess(node.host, node.disk);
    process.mount.refusesUnlistedNames = true;
    let left = changes;
    // An error at any step ends the command there, and leaves the files as a kill would.
    node.disk.faults = ({ kind }) => {
      // The many syncs of the survey would use up the count before anything is changed.
      const isSurvey = left === changes && kind.startsWith('sync');
      return isSurvey || ['open', 'read', 'list'].includes(kind) || left-- > 0 ? undefined : { code: 'EIO' };
    };
    const ports = {
      clock: process.clock,
      disk: process.mount,
      network: process.sockets,
      random: this.#random.fork(),
    };
    const outcome = await world.time.run(
      recoverFromDisaster(ports, { ...DEFAULTS, nodes: [configuration], ...request }),
      { limitMs: COMMAND_MS },
    );
    node.disk.faults = undefined;
    process.kill();
    world.trace.note(node.name, 'cluster recover', {
      result: failed(outcome) ? outcome.message : outcome.kind,
    });
    if (this.#random.chance(0.5)) node.powerOff();
    return left < 0 && failed(outcome) && outcome.code === Errors.KAFKA_STORAGE_ERROR ? undefined : outcome;
  }

  /** Repeats the command until it succeeds. In between, the machine may reboot and start its node. */
  async execute(node: WorldNode, request: Partial<DisasterRecoveryRequest>): Promise<void> {
    for (;;) {
      const changes = this.#random.chance(0.8) ? this.#random.below(CHANGES) : Infinity;
      const outcome = await this.run(node, { ...request, execute: true }, changes);
      if (failed(outcome)) throw new Error(`The recovery of ${node.name} was refused: ${outcome.message}`);
      if (outcome !== undefined && this.#random.chance(0.7)) return;
      if (node.disk.namespace.find(inputPath('/data')) === undefined) continue;
      node.start();
      await this.#world.runUntil(() => !node.isUp || node.services !== undefined, COMMAND_MS);
      if (node.isUp) throw new Error(`${node.name} starts in the middle of its recovery`);
    }
  }
}
