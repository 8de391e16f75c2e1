import { once } from 'node:events';
import { start } from '../../../harness/children.ts';
import {
  BATCH_BYTES,
  LINGER_MS,
  type Load,
  type LoadTarget,
  type ProducePlan,
  type Throughput,
} from '../clusters/load.ts';

const TOOLS = 'org.apache.kafka.tools';

interface TransactionRate {
  readonly perSecond: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
}

/** Kafka's own performance tools, each in a JVM of its own. */
export class JavaLoad implements Load {
  readonly name = "Kafka's performance tools (Java)";
  readonly #classPath: string;
  readonly #loggingFile: string;
  readonly #clientFile: string | undefined;

  /** @param clientFile the properties of secured clients */
  constructor(classPath: string, loggingFile: string, clientFile?: string) {
    this.#classPath = classPath;
    this.#loggingFile = loggingFile;
    this.#clientFile = clientFile;
  }

  async produce(target: LoadTarget, plan: ProducePlan): Promise<Throughput> {
    const { records, recordBytes, acks, compression } = plan;
    const properties = [
      `acks=${acks}`,
      `linger.ms=${LINGER_MS}`,
      `batch.size=${BATCH_BYTES}`,
      `enable.idempotence=${acks === 'all'}`,
      ...(compression === undefined ? [] : [`compression.type=${compression}`]),
    ];
    const output = await this.#run(`${TOOLS}.ProducerPerformance`, [
      ...this.#security,
      ...['--bootstrap-server', addressOf(target), '--topic', target.topic],
      ...['--num-records', String(records), '--record-size', String(recordBytes), '--throughput', '-1'],
      ...['--command-property', ...properties],
    ]);
    const totals = [...output.matchAll(/\(([\d.]+) MB\/sec\), [\d.]+ ms avg latency, .*95th/g)].at(-1);
    if (totals === undefined) throw new Error(`Kafka's producer said: ${output.slice(-600)}`);
    return { megabytes: (records * recordBytes) / 2 ** 20, megabytesPerSecond: Number(totals[1]) };
  }

  async consume(target: LoadTarget, records: number): Promise<Throughput> {
    const output = await this.#run(`${TOOLS}.ConsumerPerformance`, [
      ...this.#security,
      ...['--bootstrap-server', addressOf(target), '--topic', target.topic],
      ...['--num-records', String(records), '--timeout', '60000'],
    ]);
    const row = output.split('\n').findLast(line => /^\d{4}-/.test(line));
    if (row === undefined) throw new Error(`Kafka's consumer said: ${output.slice(-600)}`);
    const fields = row.split(', ');
    return { megabytes: Number(fields[2]), megabytesPerSecond: Number(fields[8]) };
  }

  /** Transactions of 100 records, spread over all partitions, of four producers at once. */
  async transactions(target: LoadTarget, partitions: number, count: number): Promise<TransactionRate> {
    const args = [addressOf(target), target.topic, String(partitions), String(count)];
    const output = await this.#run('TransactionLoad', args);
    const found = /([\d.]+) transactions\/s, p50 ([\d.]+) ms, p99 ([\d.]+) ms/.exec(output);
    if (found === null) throw new Error(`The transactional producers said: ${output.slice(-600)}`);
    return { perSecond: Number(found[1]), p50Ms: Number(found[2]), p99Ms: Number(found[3]) };
  }

  get #security(): readonly string[] {
    return this.#clientFile === undefined ? [] : ['--command-config', this.#clientFile];
  }

  async #run(program: string, args: readonly string[]): Promise<string> {
    const jvm = ['-cp', this.#classPath, `-Dlog4j2.configurationFile=${this.#loggingFile}`, '-Xmx512m'];
    const child = start({ file: 'java', args: [...jvm, program, ...args] }, ['ignore', 'pipe', 'pipe']);
    let output = '';
    for (const stream of [child.stdout!, child.stderr!]) {
      stream.on('data', (data: Buffer) => {
        output += data;
      });
    }
    await once(child, 'close');
    return output;
  }
}

const addressOf = ({ bootstrap }: LoadTarget): string =>
  bootstrap.map(({ host, port }) => `${host}:${port}`).join(',');
