/* Logs with a past. Each is the only partition of a topic that has the name of its past. */
import assert from 'node:assert/strict';
import { readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { persist, runCommand } from '../../harness/commands.ts';
import { LogWriter, type Written } from './log_writer.ts';
import type { Past } from './plan.ts';
import { Stage } from './stage.ts';

const SEGMENT_BYTES = 1 << 20;
const CLEANER_SETTINGS = ['log.cleaner.backoff.ms=500'];
const COMPACT = '-c cleanup.policy=compact -c min.cleanable.dirty.ratio=0.01';

/** The records that a reader must get, and those that compaction may have left beside them. */
export interface Contents {
  readonly due: readonly Written[];
  readonly optional: readonly Written[];
}

const storeOf = (folder: string, name: string) => pathToFileURL(join(folder, name)).href;

/** The settings that the brokers need for these pasts. */
export const settingsFor = (pasts: readonly Past[], folder: string): string[] => [
  ...CLEANER_SETTINGS,
  ...(pasts.includes('tiered')
    ? [
        'remote.log.storage.system.enable=true',
        `remote.log.storage.url=${storeOf(folder, 'tier')}`,
        'remote.log.manager.task.interval.ms=500',
        'rlmm.config.remote.log.metadata.topic.num.partitions=1',
        'log.initial.task.delay.ms=500',
        'log.retention.check.interval.ms=500',
      ]
    : []),
];

const keys = (prefix: string, count: number) => Array.from({ length: count }, (_, at) => `${prefix}${at}`);

/** Batches of many sizes, in several segments. */
async function events(writer: LogWriter): Promise<void> {
  for (let round = 0; round < 60; round++)
    await writer.batch(keys(`e${round}.`, 1 + (round % 19)), { isCompressed: round % 5 === 4 });
}

/** Whole segments, ends of batches and the last batches of producers are overwritten. Some keys are deleted. */
async function table(writer: LogWriter): Promise<void> {
  for (let round = 0; round < 25; round++) await writer.batch(keys('k', 10));
  for (const isCompressed of [false, true])
    await writer.batch([`stays-${isCompressed}`, ...keys('k', 5)], { isCompressed });
  for (const producer of keys('job', 25)) await writer.batch(['k0'], { producer });
  await writer.batch(keys('gone', 4));
  await writer.batch(keys('gone', 3), { areTombstones: true });
  for (let round = 0; round < 25; round++) await writer.batch(keys('k', 10));
}

/** Transactions that overlap, an aborted one that is longer than a segment, and a marker at the end of the log. */
async function transactions(writer: LogWriter): Promise<void> {
  for (let round = 0; round < 12; round++) {
    const batches = Array.from({ length: round === 4 ? 25 : 2 }, () => keys('k', 9));
    const endOuter = await writer.transaction('outer', batches);
    const endInner = await writer.transaction('inner', [[`inner${round % 8}`]]);
    await endInner(round % 3 === 1 ? 'abort' : 'commit');
    await endOuter(round % 2 === 0 ? 'abort' : 'commit');
  }
}

async function write(
  stage: Stage,
  topic: string,
  { fill, flags }: { readonly fill: (writer: LogWriter) => Promise<void>; readonly flags?: string },
): Promise<Contents> {
  await stage.command(`topic create ${topic} -c segment.bytes=${SEGMENT_BYTES} ${flags ?? ''}`.trim());
  await stage.untilInSync([topic]);
  const writer = new LogWriter(stage.nodes.address, topic);
  await fill(writer).finally(() => writer.close());
  return { due: writer.written, optional: [] };
}

async function compacted(stage: Stage, topic: string, fill = table): Promise<Contents> {
  const { due: written } = await write(stage, topic, { fill, flags: COMPACT });
  await persist(`The compaction of ${topic}`, async () =>
    assert.ok((await stage.read([topic])).length < written.length / 3, 'most records are left'),
  );
  const latest = new Set(
    new Map(written.filter(each => !each.isAborted).map(each => [each.key, each])).values(),
  );
  return {
    due: written.filter(each => latest.has(each)),
    optional: written.filter(each => !latest.has(each)),
  };
}

const folderOf = (stage: Stage, topic: string) => join(stage.folder, 'data1', `${topic}-0`);
const segmentsIn = (folder: string) =>
  readdirSync(folder)
    .filter(name => name.endsWith('.log'))
    .sort()
    .map(name => name.slice(0, -'.log'.length));
const without = ({ due }: Contents, from: number, to: number): Contents => ({
  due: due.filter(({ offset }) => offset < from || offset >= to),
  optional: [],
});

/** Writes a compacted topic in another cluster, which runs until it is copied. */
async function copied(
  stage: Stage,
  topic: string,
  copy: (source: Stage) => Promise<void>,
): Promise<Contents> {
  const folder = join(stage.folder, `${topic}-source`);
  const settings = [...CLEANER_SETTINGS, `backup.url=${storeOf(folder, 'backup')}`, 'backup.interval.ms=500'];
  const source = await Stage.start(stage.build, { folder, brokers: 1, settings });
  try {
    const contents = await compacted(source, topic, writer => transactions(writer).then(() => table(writer)));
    await copy(source);
    await persist(`The copy of ${topic}`, async () => {
      const offsets = (await stage.read([topic], '--read-committed')).map(({ offset }) => offset);
      assert.equal(offsets.at(-1), contents.due.at(-1)!.offset);
      assert.deepEqual(
        contents.due.filter(({ offset }) => !offsets.includes(offset)),
        [],
      );
    });
    return contents;
  } finally {
    await source.nodes.close();
  }
}

export const PASTS: Readonly<Record<Past, (stage: Stage, topic: string) => Promise<Contents>>> = {
  segments: (stage, topic) => write(stage, topic, { fill: events }),
  compacted,
  aborted: (stage, topic) => write(stage, topic, { fill: transactions }),
  'compacted-transactions': (stage, topic) => compacted(stage, topic, transactions),

  /** The log starts in the middle of a batch. */
  async trimmed(stage, topic) {
    const contents = await write(stage, topic, { fill: events });
    const start = contents.due.find(({ key }) => key === 'e34.7')!.offset;
    await stage.command(`topic trim ${topic} --before ${start} --execute`);
    return without(contents, 0, start);
  },

  async tiered(stage, topic) {
    const flags = '-c remote.storage.enable=true -c local.retention.bytes=1';
    const contents = await write(stage, topic, { fill: transactions, flags });
    await persist(`The upload of ${topic}`, async () =>
      assert.ok(segmentsIn(folderOf(stage, topic)).length <= 2, 'its segments are still local'),
    );
    return contents;
  },

  async undeleted(stage, topic) {
    const contents = await compacted(stage, topic);
    await stage.command(`topic delete ${topic} --execute`);
    await stage.command(`topic restore ${topic}`);
    return contents;
  },

  restored: (stage, topic) =>
    copied(stage, topic, async source => {
      const [url, writtenMs] = [storeOf(source.folder, 'backup'), Date.now()];
      // An idle cluster takes no further restore point.
      await runCommand(['produce', 'later', '-B', source.nodes.address], { input: 'a record\n' });
      await persist(`The backup of ${topic}`, async () => {
        const { restorePoints } = await source.query<{ restorePoints: { timeMs: number }[] }>(
          `backup status ${url}`,
        );
        assert.ok(restorePoints[0]!.timeMs > writtenMs, 'the newest restore point is too old');
      });
      await stage.command(`backup restore ${url} --topic ${topic} --execute`);
    }),

  mirrored: (stage, topic) =>
    copied(stage, topic, async source => {
      await stage.command(`mirror create old --from ${source.nodes.address} --topics ${topic}`);
      await stage.untilInSync([topic]);
      await stage.command('mirror promote old --execute');
    }),

  /** The only replica has lost its second segment, and the operator has accepted that. */
  async gap(stage, topic) {
    const contents = await write(stage, topic, { fill: events, flags: '--assignment 1' });
    const [broker, folder] = [stage.nodes.brokers[0]!, folderOf(stage, topic)];
    await broker.stop();
    const [, lost, next] = segmentsIn(folder);
    for (const name of readdirSync(folder)) if (name.startsWith(lost!)) rmSync(join(folder, name));
    await broker.start();
    await stage.command(`cluster accept-loss -t ${topic}:0 --execute`);
    return without(contents, Number(lost), Number(next));
  },
};
