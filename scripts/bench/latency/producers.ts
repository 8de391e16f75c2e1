/*
 * The producers run in processes that last as long as the cluster, so that they warm up too. Each reads a line for a load:
 *
 *     TOPIC PARTITIONS LINGER_MS BATCH_BYTES RECORD_BYTES PER_SECOND IN_FLIGHT MILLISECONDS
 *
 * and answers with a line of the records' latencies in microseconds. 0 stands for an unset number. The first four words
 * identify a client, which starts with a record to each partition. A process exits when a record fails.
 */
import type { ChildProcess } from 'node:child_process';
import path from 'node:path';
import { createInterface } from 'node:readline';
import { type Command, end, start } from '../../../harness/children.ts';
import type { ProducerName, SteadyLoad } from './loads.ts';

export interface ProducerTools {
  /** A Python that has confluent-kafka. */
  readonly python: string;
  readonly classPath: string;
  readonly loggingFile: string;
}

function commandOf(name: ProducerName, { python, classPath, loggingFile }: ProducerTools): Command {
  const source = (file: string) => path.join(import.meta.dirname, file);
  if (name === 'librdkafka') return { file: python, args: [source('librdkafka_producer.py')] };
  if (name === 'kafkajs')
    return { file: process.execPath, args: ['--import', 'tsx', source('kafkajs_producer.ts')] };
  const jvm = ['-cp', classPath, `-Dlog4j2.configurationFile=${loggingFile}`, '-Xmx512m'];
  return { file: 'java', args: [...jvm, source('JavaProducer.java')] };
}

export const topicOf = ({ partitions }: SteadyLoad): string => `latency-${partitions}`;

export class Producers {
  readonly #tools: ProducerTools;
  readonly #address: string;
  readonly #running = new Map<ProducerName, { child: ChildProcess; lines: AsyncIterator<string> }>();

  constructor(tools: ProducerTools, address: string) {
    this.#tools = tools;
    this.#address = address;
  }

  /** Runs the load, and waits for all acknowledgements. @returns the latencies in milliseconds */
  async run(load: SteadyLoad, seconds: number): Promise<number[]> {
    const { producer, partitions, lingerMs, batchBytes = 0, recordBytes, perSecond = 0, inFlight = 0 } = load;
    const { child, lines } = this.#running.get(producer) ?? this.#start(producer);
    const client = [topicOf(load), partitions, lingerMs, batchBytes];
    child.stdin!.write(`${[...client, recordBytes, perSecond, inFlight, seconds * 1000].join(' ')}\n`);
    const line = await lines.next();
    if (line.done || /[^\d ]/.test(line.value))
      throw new Error(`The ${producer} producer failed in the load ${load.id}: ${line.value ?? 'see above'}`);
    return line.value === '' ? [] : line.value.split(' ').map(word => Number(word) / 1000);
  }

  #start(name: ProducerName) {
    const { file, args } = commandOf(name, this.#tools);
    const child = start({ file, args: [...args, this.#address] }, ['pipe', 'pipe', 'inherit']);
    for (const source of [child, child.stdin!])
      source.on('error', (error: Error) => console.error(error.message));
    const running = { child, lines: createInterface({ input: child.stdout! })[Symbol.asyncIterator]() };
    this.#running.set(name, running);
    return running;
  }

  async stop(): Promise<void> {
    await Promise.all([...this.#running.values()].map(({ child }) => end(child, { patienceMs: 1000 })));
  }
}
