/* The programs that can run the node: Odradek, any other command, and Apache Kafka, which checks the suite itself. */
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { start } from '../harness/children.ts';
import type { Engine } from './runner/node.ts';

const here = import.meta.dirname;

/** `COMMAND serve -c {file}`: {file} stands for the node's server.properties. */
export function commandEngine(template: string): Engine {
  const words = template.trim().split(/\s+/);
  return {
    name: template,
    command(file) {
      const [program, ...args] = words.map(word => word.replaceAll('{file}', file));
      return { file: program!, args };
    },
    isReady: isReadyLine,
  };
}

/** @param program this build's without it */
export const odradekEngine = (program = join(here, '../bin/odradek')): Engine => ({
  ...commandEngine(''),
  name: `${program} serve`,
  command: file => ({ file: program, args: ['serve', '-c', file] }),
});

function isReadyLine(line: string): boolean {
  try {
    return (JSON.parse(line) as { event?: string }).event === 'ready';
  } catch {
    return false;
  }
}

export function kafkaEngine(classPath: string): Engine {
  const java = (main: string, args: readonly string[], heap: string) => ({
    file: 'java',
    args: ['-cp', classPath, `-Xmx${heap}`, '-XX:+UseSerialGC', main, ...args],
  });
  return {
    name: 'Apache Kafka',
    async prepare(file, admin) {
      const format = ['format', '-t', 'AAAAAAAAAAAAAAAAAAAAAQ', '-c', file];
      if (admin !== undefined) {
        format.push('--add-scram', `SCRAM-SHA-512=[name=${admin.user},password=${admin.password}]`);
      }
      const child = start(java('kafka.tools.StorageTool', format, '128m'), ['ignore', 'ignore', 'inherit']);
      const [code, signal] = await once(child, 'exit');
      if (code !== 0)
        throw new Error(`Kafka's storage can't be formatted: its tool ended with ${signal ?? code}`);
    },
    command(file) {
      const { file: program, args } = java('kafka.Kafka', [file], '512m');
      const [, keys] =
        /^sasl\.oauthbearer\.jwks\.endpoint\.url=(.*)$/m.exec(readFileSync(file, 'utf8')) ?? [];
      const options = [
        '-Dlog4j2.configurationFile=log4j2-broker.properties',
        // Kafka takes keys for tokens from nowhere else.
        ...(keys === undefined ? [] : [`-Dorg.apache.kafka.sasl.oauthbearer.allowed.urls=${keys}`]),
      ];
      return { file: program, args: [...options, ...args] };
    },
    isReady: line => line.includes('Kafka Server started'),
  };
}
