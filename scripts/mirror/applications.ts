/* The applications that move in a migration. Their settings for the two sites differ only in the address. */

import assert from 'node:assert/strict';
import { once } from 'node:events';
import fs from 'node:fs';
import path from 'node:path';
import { createInterface } from 'node:readline';
import { javaClassPath, librdkafkaPython } from '../../conformance/clients.ts';
import {
  franzGoOptions,
  javaOptions,
  kafkaPythonOptions,
  librdkafkaOptions,
  nodeOptions,
} from '../../conformance/security/logins.ts';
import { until, within } from '../../conformance/support/wait.ts';
import { type Command, hasEnded, start } from '../../harness/children.ts';
import { buildGo, buildPython, workshopIn } from '../../harness/toolchain.ts';
import { QUICK_JVM, type Site } from './sites.ts';
import { progress, writeProperties } from './tools.ts';

export const PATIENCE_MS = 180_000;
const TOPICS = ['orders', 'events'];

export interface Application {
  readonly name: string;
  /** The values that it has written or read so far. */
  readonly values: readonly string[];
  /** Waits for a condition, and fails if the application exits first. */
  until(what: string, condition: () => boolean): Promise<void>;
  stop(): Promise<void>;
}

export interface Reader extends Application {
  /** Those of the written values that are in its topics. */
  due(written: readonly string[]): string[];
}

export interface Applications {
  readonly writer: Application;
  readonly readers: readonly Reader[];
  /** Counts the words of `orders` into `counts`, exactly once. */
  readonly streams: Application;
}

interface Toolchain {
  readonly folder: string;
  readonly classPath: string;
  readonly python: string;
  readonly oldPython: string;
  readonly kafkaGo: string;
}

const program = (name: string): string => path.join(import.meta.dirname, 'clients', name);

export async function buildToolchain(folder: string): Promise<Toolchain> {
  const workshop = workshopIn(folder, progress);
  return {
    folder,
    classPath: await javaClassPath(workshop),
    python: await librdkafkaPython(workshop),
    oldPython: await buildPython(workshop, 'kafka-python-2', program('old_python/requirements.txt')),
    kafkaGo: await buildGo(workshop, program('kafka-go')),
  };
}

export const valuesIn = (topics: readonly string[], written: readonly string[]): string[] =>
  written.filter(value => topics.some(topic => value.includes(` ${topic}-`)));

export function startApplications(site: Site, toolchain: Toolchain): Applications {
  const { classPath, folder, kafkaGo, oldPython, python } = toolchain;
  const launch = (name: string, command: Command) =>
    startApplication(`${name}-on-${site.name}`, command, folder);
  const reader = (name: string, topics: readonly string[], command: Command): Reader => ({
    ...launch(name, { ...command, args: [...command.args, ...topics] }),
    due: written => valuesIn(topics, written),
  });
  const address = { 'bootstrap.servers': site.bootstrap };
  const member = { 'auto.offset.reset': 'earliest', 'isolation.level': 'read_committed' };
  const java = (main: string, settings: object, args: readonly string[]): Command => {
    const file = path.join(folder, `${path.basename(main)}.properties`);
    writeProperties(file, { ...address, ...site.options(javaOptions), ...settings });
    return { file: 'java', args: [QUICK_JVM, '-XX:+UseSerialGC', '-cp', classPath, main, file, ...args] };
  };
  const librdkafka = (name: string, settings: object, args: readonly string[]): Command => ({
    file: python,
    args: [
      program(name),
      JSON.stringify({ ...address, ...site.options(librdkafkaOptions), ...settings }),
      ...args,
    ],
  });
  const kafkajs = { bootstrap: site.bootstrap, options: site.options(nodeOptions('ssl', 'scram-sha-512')) };
  const { authority, password, user } = site.options(franzGoOptions);
  const kafkaPython = { bootstrap_servers: site.bootstrap, ...site.options(kafkaPythonOptions) };
  const streams = {
    'application.id': 'streams',
    'processing.guarantee': 'exactly_once_v2',
    'state.dir': path.join(folder, 'state'),
    'statestore.cache.max.bytes': 0,
    'commit.interval.ms': 1_000,
    'repartition.purge.interval.ms': 1_000,
    'producer.transaction.timeout.ms': 60_000,
  };
  return {
    writer: launch('writer', librdkafka('writer.py', {}, [site.name])),
    readers: [
      reader(
        'java',
        TOPICS,
        java(program('Reader.java'), { ...member, 'group.id': 'java', 'group.protocol': 'consumer' }, []),
      ),
      reader(
        'librdkafka',
        [...TOPICS, 'wide'],
        librdkafka('reader.py', { ...member, 'group.id': 'librdkafka' }, []),
      ),
      reader('kafkajs', TOPICS, {
        file: process.execPath,
        args: ['--import', 'tsx', program('reader.ts'), JSON.stringify(kafkajs)],
      }),
      // These two would print a control record like any other, so they read the topic without transactions.
      reader('kafka-go', ['events'], {
        file: kafkaGo,
        args: [site.bootstrap, authority, user, password].map(String),
      }),
      reader('kafka-python', ['events'], {
        file: oldPython,
        args: [program('old_python/reader.py'), JSON.stringify(kafkaPython)],
      }),
    ],
    streams: launch('streams', java('StreamsWorker', streams, ['orders', 'profiles', 'counts', 'joined'])),
  };
}

function startApplication(name: string, command: Command, folder: string): Application {
  const log = fs.openSync(path.join(folder, `${name}.log`), 'a');
  const child = start(command, ['pipe', 'pipe', log]);
  fs.closeSync(log);
  const closed = once(child, 'close');
  const values: string[] = [];
  createInterface({ input: child.stdout! }).on('line', line => values.push(line));
  const expectRunning = () => assert.ok(!hasEnded(child), `${name} has exited`);
  return {
    name,
    values,
    async until(what, condition) {
      await until(`${name} ${what}`, () => hasEnded(child) || condition(), { timeoutMs: PATIENCE_MS });
      expectRunning();
    },
    async stop() {
      expectRunning();
      child.stdin!.end('\n');
      const [code] = await within(`${name} stops`, closed, PATIENCE_MS);
      assert.equal(code, 0, `${name} has failed`);
    },
  };
}
