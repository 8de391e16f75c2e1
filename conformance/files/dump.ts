/* Kafka's DumpLogSegments on a node's data directory. */
import assert from 'node:assert/strict';
import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { attempt } from '../java-tools/tools.ts';

interface Dumped {
  /** By the name of the log: the offset behind its last record. */
  readonly nextOffsets: ReadonlyMap<string, number>;
  /** The types of the records in the metadata log. */
  readonly metadataRecords: ReadonlySet<string>;
}

const COMPLAINTS = /mismatch|invalid bytes|could not|corrupt|non-?secutive|exception|error/i;

/** The states of the coordinator, by their numbers. The tool prints names from Kafka 4.4 on, and numbers before. */
const STATES = ['Empty', 'Ongoing', 'PrepareCommit', 'PrepareAbort', 'CompleteCommit', 'CompleteAbort'];
/** Each marker, and each of those states. */
const ENDS = ['ABORT', 'COMMIT', ...STATES].sort();

/** Has every file read; what the tool complains of is a failure. */
export async function dumpEverything(data: string): Promise<Dumped> {
  const logs = readdirSync(data).filter(name => /-\d+$/.test(name));
  const filesOf = (name: string, suffix: string) =>
    readdirSync(join(data, name))
      .filter(file => file.endsWith(suffix))
      .map(file => join(data, name, file))
      .sort();
  const all = (suffix: string) => logs.flatMap(name => filesOf(name, suffix));
  const nextOffsets = new Map<string, number>();
  const ends = new Set<string>();
  for (const name of logs.filter(each => filesOf(each, '.log').some(isNotEmpty))) {
    const text = await dump(filesOf(name, '.log'), '--deep-iteration', decoderOf(name));
    nextOffsets.set(name, nextOffsetIn(name, text));
    for (const [, end] of text.matchAll(/(?:endTxnMarker: |"transactionStatus":"?)(\w+)/g))
      ends.add(STATES[Number(end)] ?? end!);
  }
  assert.deepEqual([...ends].sort(), ENDS, 'the markers and the states of transactions');
  await dump(all('.index'), '--index-sanity-check');
  await dump(all('.index'));
  await dump(all('.timeindex'));
  assert.match(await dump(all('.txnindex')), /producerId: \d+ firstOffset: \d+/, 'an aborted transaction');
  assert.match(
    await dump(all('.snapshot')),
    /currentTxnFirstOffset: OptionalLong\[\d+\]/,
    'an open transaction',
  );
  const metadata = filesOf('__cluster_metadata-0', '.log').concat(
    filesOf('__cluster_metadata-0', '.checkpoint'),
  );
  const records = await dump(metadata, '--cluster-metadata-decoder');
  return {
    nextOffsets,
    metadataRecords: new Set(Array.from(records.matchAll(/"type":"(\w+)"/g), ([, type]) => type!)),
  };
}

function decoderOf(log: string): string {
  if (log.startsWith('__consumer_offsets-')) return '--offsets-decoder';
  return log.startsWith('__transaction_state-') ? '--transaction-log-decoder' : '--print-data-log';
}

const isNotEmpty = (path: string): boolean => statSync(path).size > 0;

async function dump(files: readonly string[], ...options: string[]): Promise<string> {
  if (files.length === 0) return '';
  const { code, stdout, stderr } = await attempt('dump-log', ['--files', files.join(','), ...options]);
  // The text of the records is no complaint.
  const complaints = `${stdout}\n${stderr}`
    .split('\n')
    .filter(line => !line.startsWith('|') && COMPLAINTS.test(line));
  assert.deepEqual([code, complaints], [0, []], files.join(' '));
  return stdout;
}

/** Every offset up to the last is there once. */
function nextOffsetIn(name: string, text: string): number {
  const offsets = Array.from(text.matchAll(/^\| offset: (\d+) /gm), match => Number(match[1]));
  assert.ok(offsets.length > 0, `${name} has records`);
  const first = offsets[0]!;
  assert.deepEqual(
    offsets,
    offsets.map((_, index) => first + index),
    `the offsets of ${name}`,
  );
  return first + offsets.length;
}
