import type { MirrorAnswer } from '../messages/mirror/mirror_calls.ts';
import { findMirror } from '../metadata/mirror_rules.ts';
import { type Failure, failed } from '../model/failure.ts';
import type { ReceivedMirrorCall } from '../peers/calls/mirror_calls.ts';
import { alterMirror, createMirror, deleteMirror, setState } from './definitions.ts';
import type { MirrorParts } from './mirror_parts.ts';
import { recopy } from './recopy.ts';
import { gatherReport } from './reports.ts';
import { RunningMirror } from './running_mirror.ts';
import { failOver } from './switch/failover.ts';
import { promote } from './switch/promote.ts';
import { reverse } from './switch/reverse.ts';
import { commitCopiedOffsets, findReaders } from './sync/commit_offsets.ts';

/** A broker's mirrors: it runs those of the metadata, and answers the calls of clients and other brokers. */
export class ClusterMirrors {
  readonly #parts: MirrorParts;
  /** By the id of the mirror. */
  readonly #running = new Map<string, RunningMirror>();
  #isStopped = false;

  constructor(parts: MirrorParts) {
    this.#parts = parts;
  }

  get running(): RunningMirror[] {
    return [...this.#running.values()];
  }

  metadataChanged(): void {
    const { cluster, configs } = this.#parts.image();
    if (configs.mirrors.definitions.size + this.#running.size === 0) return;
    const isServing = !this.#isStopped && cluster.brokers.has(this.#parts.nodeId);
    const wanted = configs.mirrors.definitions.all().filter(({ state }) => isServing && state !== 'switched');
    for (const [id, running] of this.#running) {
      if (wanted.some(mirror => mirror.id === id)) continue;
      running.stop();
      this.#running.delete(id);
    }
    for (const mirror of wanted) {
      if (this.#running.has(mirror.id)) this.#running.get(mirror.id)!.update(mirror);
      else this.#running.set(mirror.id, new RunningMirror(this.#parts, mirror));
    }
  }

  stop(): void {
    this.#isStopped = true;
    this.metadataChanged();
  }

  async answerBroker(call: ReceivedMirrorCall<'toBrokers'>): Promise<MirrorAnswer | Failure> {
    switch (call.operation) {
      case 'commit':
        return await commitCopiedOffsets(this.#parts, call);
      case 'groups': {
        const groups = await this.#parts.groups.list([], []);
        return failed(groups) ? groups : { groups: groups.map(({ groupId }) => groupId) };
      }
      case 'readers':
        return await findReaders(this.#parts, call);
      case 'report': {
        const wanted = this.running.filter(({ mirror }) => mirror.name === call.mirror);
        if (call.sourceEpochs >= 0n) for (const each of wanted) each.sourceEpochsSeen(call.sourceEpochs);
        return { mirrors: wanted.map(each => each.report()) };
      }
    }
  }

  async answerClient(call: ReceivedMirrorCall<'fromClients'>): Promise<MirrorAnswer | Failure> {
    const parts = this.#parts;
    await parts.caughtUp();
    if (call.operation === 'create') return await createMirror(parts, call);
    if (call.operation === 'reverse') return await reverse(parts, call);
    if (call.operation === 'status' && call.mirror === '') {
      const all = parts
        .image()
        .configs.mirrors.definitions.all()
        .sort((one, other) => (one.name < other.name ? -1 : 1));
      return { mirrors: await Promise.all(all.map(mirror => gatherReport(parts, mirror))) };
    }
    const mirror = findMirror(parts.image(), call.mirror);
    if (failed(mirror)) return mirror;
    switch (call.operation) {
      case 'status':
        return { mirrors: [await gatherReport(parts, mirror)] };
      case 'alter':
        return await alterMirror(parts, mirror, call);
      case 'pause':
        return await setState(parts, mirror, 'paused');
      case 'resume':
        return await setState(parts, mirror, 'running');
      case 'recopy':
        return await recopy(parts, mirror, call);
      case 'promote':
        return await promote(parts, mirror, call);
      case 'failover':
        return await failOver(parts, mirror, call);
      case 'delete':
        return await deleteMirror(parts, mirror, call);
    }
  }
}
