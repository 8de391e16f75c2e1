import { callMirrors, describeMirrors } from '../../client/admin/mirrors.ts';
import { failed } from '../../model/failure.ts';
import { asPartitionIndex } from '../../model/ids.ts';
import { wait } from '../../model/wait.ts';
import type { Scenario } from '../scenarios/scenario.ts';
import { Site } from './site.ts';

const MIRROR = 'standby';
/** The topics whose records are never lost. The last two come with other scenarios. */
const MIRRORED = ['strict', 'transactions', 'trimmed'];
const RETRY_MS = 1_000;

/** A second cluster mirrors topics of the workload, over links with faults. At the end it must have the same records. */
export const STANDBY: Scenario = {
  run({ addSite, workload, world }) {
    const [source, standby] = [new Site('east', world), new Site('west', addSite('west'))];
    const topics = workload.topics.filter(({ name }) => MIRRORED.includes(name));
    for (const { name } of topics) standby.world.starts.noteCopy(name, { starts: world.starts, topic: name });
    for (const node of standby.world.nodes) node.start();
    const call = {
      operation: 'create',
      mirror: MIRROR,
      servers: source.servers,
      topicPattern: MIRRORED.join('|'),
    } as const;
    const created = standby.insist(async client => {
      const status = await describeMirrors(client, MIRROR);
      return failed(status) ? await callMirrors(client, call) : status;
    });
    const isStopped = async (topic: string): Promise<boolean> => {
      const [status] = await standby.insist(client => describeMirrors(client, MIRROR));
      return status!.topics.some(({ name, state }) => name === topic && state === 'stopped');
    };
    const compare = async (topic: string, index: number): Promise<void> => {
      const target = { topic, partition: asPartitionIndex(index) };
      const wanted = await source.read(target);
      for (;;) {
        const { latest } = await standby.bounds(target);
        if (latest >= wanted.latest) break;
        const isOvertaken = latest < (await source.bounds(target)).earliest && (await isStopped(topic));
        if (isOvertaken && world.coverage.exempts('overtaken mirror')) return;
        await wait(standby.machine.clock, RETRY_MS);
      }
      const { earliest, values } = await standby.read(target);
      for (const [offset, value] of wanted.values) {
        // The invariant of log starts judges whether the standby may start there.
        if (offset < earliest && world.coverage.exempts('unfinished deletion')) continue;
        if (values.get(offset) !== value)
          throw new Error(`The standby has another record at ${offset} of ${topic}-${index}`);
      }
    };
    return {
      async check() {
        await created;
        for (const { name, partitions } of topics)
          for (let index = 0; index < partitions; index++) await compare(name, index);
      },
    };
  },
};
