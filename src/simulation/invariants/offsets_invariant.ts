import { partitionOf } from '../../coordinator/partition_of.ts';
import { OffsetCommit } from '../../messages/08_offset_commit.ts';
import { OffsetFetch } from '../../messages/09_offset_fetch.ts';
import { Errors } from '../../model/error_codes.ts';
import { failed } from '../../model/failure.ts';
import { GROUP_OFFSETS_TOPIC } from '../../model/topic_name.ts';
import type { World } from '../world/world.ts';
import type { WorldNode } from '../world/world_node.ts';
import { CANARY_TOPIC, type Canary, type CanaryInvariant } from './canary.ts';

const GROUP = 'canary';
const EVERY_MS = 2_000;
/** A coordinator that was replaced without its knowledge finds out within a session timeout. */
const STALE_MS = 3_000;
/** Later versions batch groups, or identify topics by id. */
const VERSION = 7;

/** No coordinator answers with an older offset of a group than another one has acknowledged some seconds before. */
export class OffsetsInvariant implements CanaryInvariant {
  readonly #world: World;
  readonly #canary: Canary;
  /** The acknowledged commits. The metadata of each is the time at which it was sent. */
  readonly #commits: { readonly sentMs: number; readonly acknowledgedMs: number }[] = [];
  #checkedMs = 0;

  constructor(world: World, canary: Canary) {
    this.#world = world;
    this.#canary = canary;
  }

  check(): void {
    const { image, time } = this.#world;
    const partitions = image?.topics.byName(GROUP_OFFSETS_TOPIC)?.partitions;
    if (partitions === undefined || time.nowMs - this.#checkedMs < EVERY_MS) return;
    this.#checkedMs = time.nowMs;
    const index = partitionOf(GROUP, partitions.length);
    for (const node of this.#canary.claimants(GROUP_OFFSETS_TOPIC, index)) {
      // A former coordinator would hold its answers back behind a commit that hangs.
      if (node.id === partitions[index]!.leader) void this.#commit(node);
      void this.#fetch(node);
    }
  }

  async #commit(node: WorldNode): Promise<void> {
    const { time } = this.#world;
    const sentMs = Math.floor(time.nowMs);
    const topics = [
      {
        name: CANARY_TOPIC,
        partitions: [{ partitionIndex: 0, committedOffset: 0n, committedMetadata: String(sentMs) }],
      },
    ];
    const request = { groupId: GROUP, generationIdOrMemberEpoch: -1, memberId: '', topics };
    const response = await this.#canary.send(node, OffsetCommit, request, VERSION);
    if (!failed(response) && response.topics[0]?.partitions[0]?.errorCode === Errors.NONE)
      this.#commits.push({ sentMs, acknowledgedMs: time.nowMs });
  }

  async #fetch(node: WorldNode): Promise<void> {
    const { nowMs } = this.#world.time;
    const due = this.#commits.findLast(({ acknowledgedMs }) => nowMs - acknowledgedMs > STALE_MS);
    const request = { groupId: GROUP, topics: [{ name: CANARY_TOPIC, partitionIndexes: [0] }], groups: [] };
    const response = await this.#canary.send(node, OffsetFetch, request, VERSION);
    if (due === undefined || failed(response) || response.errorCode !== Errors.NONE) return;
    const answer = response.topics[0]?.partitions[0];
    if (answer?.errorCode !== Errors.NONE || Number(answer.metadata) >= due.sentMs) return;
    const seconds = ((nowMs - due.acknowledgedMs) / 1000).toFixed(1);
    this.#world.fail(
      `${node.name} answers with ${answer.committedOffset < 0n ? 'no' : 'an old'} offset of a group, ${seconds} s after a commit`,
    );
  }
}
