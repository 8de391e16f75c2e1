import assert from 'node:assert/strict';
import { test } from 'node:test';
import { FOLDER_TABLE, type FolderFacts } from '../../src/log/inventory/assess_folder.ts';
import { assessLog, LOG_TABLE, type LogFacts } from '../../src/log/recovery/assess_log.ts';
import { applies, type Row } from '../../src/log/recovery/decision_table.ts';
import type { ListedLog } from '../../src/messages/storage/inventory.ts';
import { asOffset } from '../../src/model/ids.ts';

type Choices<Facts> = { readonly [Fact in keyof Facts]: readonly Facts[Fact][] };

const combinations = <Facts>(choices: Choices<Facts>): Facts[] =>
  Object.entries<readonly unknown[]>(choices).reduce(
    (all, [fact, values]) => all.flatMap(each => values.map(value => ({ ...each, [fact]: value }))),
    [{} as Facts],
  );

function assertPartition<Facts>(table: readonly Row<Facts, unknown>[], choices: Choices<Facts>): void {
  const used = combinations(choices).flatMap(facts => {
    const rows = table.filter(row => applies(row, facts));
    assert.equal(rows.length, 1, `${JSON.stringify(facts)} has the rows ${rows.map(({ name }) => name)}`);
    return rows;
  });
  assert.deepEqual(new Set(used), new Set(table));
}

const BOTH = [false, true];

test('each combination of facts about a log has one row', () => {
  assertPartition<LogFacts>(LOG_TABLE, {
    shutdown: ['clean', 'crash'],
    acknowledgedFrom: ['segments', 'elsewhere'],
    end: ['before synced', 'before stored', 'torn', 'intact'],
    isMarkedIncomplete: BOTH,
  });
});

test('each combination of facts about a folder has one row', () => {
  assertPartition<FolderFacts>(FOLDER_TABLE, {
    entry: ['current', 'outdated', 'other topic'],
    topicId: ['same', 'damaged', 'other', 'no folder'],
    segments: ['listed', 'copy', 'unknown', 'foreign'],
    isOnlyReplica: BOTH,
  });
});

test('no evidence reaches an impossible row, makes a short log complete, or invents a loss', () => {
  const offset = asOffset(5n);
  const near = [offset, asOffset(9n)];
  for (const each of combinations({
    isClean: BOTH,
    writeCaching: BOTH,
    compact: BOTH,
    wasCaching: BOTH,
    isMarkedIncomplete: BOTH,
    lacksListedEnd: BOTH,
    markOffset: near,
    recoveryPoint: near,
    highWatermark: near,
    syncedEnd: near,
    logStartOffset: [asOffset(0n), asOffset(7n)],
    listed: [undefined, ...(combinations({ isTruncated: BOTH, lostEnd: [0n, 9n] }) as ListedLog[])],
    followedBy: ['nothing', 'bytes', 'segments'] as const,
  })) {
    const stored = { ...each, config: { writeCaching: each.writeCaching, cleanupPolicy: each } };
    const evidence = {
      ...each,
      stored,
      mark: { offset: each.markOffset, epochs: [] },
      hadFailedSync: false,
      losses: [],
      markedSegments: [],
    };
    const { completeness, loss } = assessLog(evidence, { offset, followedBy: each.followedBy });
    const isShort =
      each.lacksListedEnd || [each.recoveryPoint, each.highWatermark, each.listed?.lostEnd].includes(9n);
    const wasSyncedFurther = each.markOffset > offset || each.syncedEnd > offset;
    const mayHaveCached = !each.isClean && (each.wasCaching || each.writeCaching);
    if (isShort || mayHaveCached || each.isMarkedIncomplete || (wasSyncedFurther && !each.compact))
      assert.notEqual(completeness, 'complete');
    if (loss !== undefined)
      assert.ok((isShort || wasSyncedFurther) && loss.endOffset > offset && loss.endOffset <= 9n);
  }
});
