/*
 * Clients of a schema registry against three nodes. A client's program gets one argument, JSON: the `url`, a `prefix` for its
 * subjects, the folder of the `schemas`, an `order`, and as `records` that order in hex, as Odradek encodes it in each format.
 * It registers the schemas with their references, decodes those records, and prints its own in the same way.
 */
import assert from 'node:assert/strict';
import { execFile, execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { Cluster } from '../../harness/cluster.ts';
import { odradekEngine, THIS_BUILD } from '../../harness/engines.ts';
import { freePlaces, replicationSettings } from '../../harness/place.ts';
import { answerOf } from '../../src/schema/rules/answers.ts';
import { SeededRandom } from '../../src/simulation/seeded_random.ts';
import type { Case } from '../support/program.ts';
import { avroPair } from './avro_pairs.ts';

const here = import.meta.dirname;
const schemas = join(here, 'schemas');
const ORDER = { id: 7, customer: { name: 'Ada Lovelace' } };
const FORMATS = {
  avro: ['avsc', 'shop.Customer'],
  protobuf: ['proto', 'customer.proto'],
  json: ['json', 'customer.json'],
} as const;
const AVRO_PAIRS = 5_000;

async function run(file: string, args: readonly string[], input = ''): Promise<string> {
  const running = promisify(execFile)(file, args, { timeout: 100_000 });
  running.child.stdin!.end(input);
  return (await running).stdout;
}

/** Three nodes, with a topic of validated records for each format. */
class RegistryCluster {
  readonly #address: string;
  readonly urls: readonly string[];
  readonly records: Record<string, string> = {};

  private constructor(address: string, urls: readonly string[]) {
    this.#address = address;
    this.urls = urls;
  }

  static async start(): Promise<RegistryCluster> {
    const places = await freePlaces(3, 'registry');
    const urlOf = ({ host, registry }: (typeof places)[number]) => `http://${host}:${registry}`;
    const folder = mkdtempSync(join(tmpdir(), 'odradek-registry-'));
    const settings = (place: (typeof places)[number]) => [
      ...replicationSettings(3),
      'http.listeners=',
      `schema.registry.listeners=${urlOf(place)}`,
    ];
    const cluster = new Cluster({ engine: odradekEngine(), folder, places, settings });
    process.once('exit', () => rmSync(folder, { recursive: true, force: true, maxRetries: 3 }));
    await cluster.start();
    const started = new RegistryCluster(cluster.address, places.map(urlOf));
    await Promise.all(
      Object.entries(FORMATS).map(([format, [extension, name]]) => started.#prepare(format, extension, name)),
    );
    return started;
  }

  async #prepare(format: string, extension: string, name: string): Promise<void> {
    const [topic, registry] = [`own-${format}`, ['--registry', this.urls[0]!]];
    const register = (subject: string, file: string, ...more: string[]) =>
      run(THIS_BUILD, [
        'schema',
        'register',
        subject,
        join(schemas, `${file}.${extension}`),
        ...registry,
        ...more,
      ]);
    await register(`${topic}-customer`, 'customer');
    await register(`${topic}-value`, 'order', '--reference', `${name}=${topic}-customer`);
    await this.odradek(['topic', 'create', topic, '-c', 'confluent.value.schema.validation=true']);
    await this.odradek(['produce', topic, '--value-subject', ...registry], JSON.stringify(ORDER));
    const { valueStored } = JSON.parse(await this.consume(topic, '-o', 'json'));
    this.records[format] = Buffer.from(valueStored, 'base64').toString('hex');
  }

  odradek(words: readonly string[], input?: string): Promise<string> {
    return run(THIS_BUILD, [...words, '-B', this.#address], input);
  }

  consume(topic: string, ...more: string[]): Promise<string> {
    return this.odradek(['consume', topic, '-e', '-X', `schema.registry.url=${this.urls[2]}`, ...more]);
  }
}

let starting: Promise<RegistryCluster> | undefined;

/** @param expected the number of formats that the client can write */
const client =
  (prefix: string, expected: number, command: () => readonly string[]): Case =>
  async () => {
    starting ??= RegistryCluster.start();
    const cluster = await starting;
    const task = { url: cluster.urls[1], prefix, schemas, order: ORDER, records: cluster.records };
    const [file, ...args] = command();
    const written = Object.entries<string>(JSON.parse(await run(file!, [...args, JSON.stringify(task)])));
    assert.equal(written.length, expected);
    const checks = written.map(async ([format, hex]) => {
      const topic = `${prefix}-${format}`;
      const line = JSON.stringify({
        value: Buffer.from(hex, 'hex').toString('base64'),
        valueEncoding: 'base64',
      });
      await cluster.odradek(['topic', 'create', topic, '-c', 'confluent.value.schema.validation=true']);
      await cluster.odradek(['produce', topic, '--json'], line);
      assert.deepEqual(JSON.parse(await cluster.consume(topic)), ORDER);
    });
    await Promise.all(checks);
  };

/** Apache Avro and the registry agree on which schemas are valid, on their text, and on what reads what. */
const avroResolution: Case = async () => {
  const pairs = Array.from({ length: AVRO_PAIRS }, (_, seed) => avroPair(new SeededRandom(seed)));
  const java = ['-cp', `${process.env['CONFORMANCE_AVRO']}/*`, join(here, 'avro/Judge.java')];
  const input = pairs.map(pair => `${pair.join('\t')}\n`).join('');
  const verdicts = execFileSync('java', java, {
    input,
    encoding: 'utf8',
    maxBuffer: 2 ** 26,
    stdio: 'pipe',
  }).split('\n');
  for (const [seed, pair] of pairs.entries())
    assert.equal(ownVerdict(pair), verdicts[seed], `seed ${seed}: ${pair.join(' reads ')}`);
  for (const kind of ['COMPATIBLE', 'INCOMPATIBLE', 'INVALID'])
    assert.ok(
      verdicts.filter(each => each.startsWith(kind)).length > AVRO_PAIRS / 20,
      `few pairs are ${kind}`,
    );
};

function ownVerdict(texts: readonly string[]): string {
  const [reader, writer] = texts.map(text => ({ type: 'AVRO', text, imports: [] }) as const);
  try {
    const found = answerOf('conflicts', {
      reader: reader!,
      writer: writer!,
      readerName: '',
      writerName: '',
      isLenient: false,
    });
    return `${found.length === 0 ? '' : 'IN'}COMPATIBLE\t${answerOf('form', reader!).canonical}`;
  } catch {
    return 'INVALID';
  }
}

export const cases: Readonly<Record<string, Case>> = {
  'confluent-javascript': client('javascript', 3, () => [
    process.execPath,
    join(here, 'node/main.cjs'),
    'confluent',
  ]),
  'kafkajs-registry': client('kafkajs', 2, () => [process.execPath, join(here, 'node/main.cjs'), 'kafkajs']),
  'confluent-python': client('python', 3, () => [
    process.env['CONFORMANCE_PYTHON']!,
    '-B',
    join(here, 'python/main.py'),
  ]),
  'franz-go-sr': client('go', 0, () => [process.env['CONFORMANCE_GO']!]),
  'avro-resolution': avroResolution,
};
