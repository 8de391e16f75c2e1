/* The programs that can run a node. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Command } from './children.ts';

export const THIS_BUILD = join(import.meta.dirname, '../bin/odradek');

/** A user whom the cluster has from its beginning. */
export interface Admin {
  readonly user: string;
  readonly password: string;
}

/** `file` is the file with the node's settings. */
export interface Engine {
  readonly name: string;
  /** The command that must run once before a node's first start. */
  readonly format?: ((file: string, admin?: Admin) => Command) | undefined;
  serve(file: string): Command;
  /** Whether a line of its stdout says that it serves. */
  isReady(line: string): boolean;
  /** The keys of settings with which it would not start. They are left out of its file. */
  readonly refuses?: readonly string[];
}

export const odradekEngine = (program = THIS_BUILD): Engine => ({
  name: 'Odradek',
  serve: file => ({ file: program, args: ['serve', '-c', file] }),
  isReady(line) {
    try {
      return (JSON.parse(line) as { event?: string }).event === 'ready';
    } catch {
      return false;
    }
  },
});

/**
 * Apache Kafka. It says that it is ready only if it logs at the level INFO.
 * @param jvm options of Java; by default the heap of Kafka's own start script
 */
export function kafkaEngine(
  classPath: string,
  loggingFile: string,
  jvm: readonly string[] = ['-Xmx1g'],
): Engine {
  const java = (...args: string[]): Command => ({
    file: 'java',
    args: ['-cp', classPath, `-Dlog4j2.configurationFile=${loggingFile}`, ...jvm, ...args],
  });
  return {
    name: 'Kafka',
    format(file, admin) {
      const users = admin
        ? ['--add-scram', `SCRAM-SHA-512=[name=${admin.user},password=${admin.password}]`]
        : [];
      return java(
        '-Xmx256m',
        'kafka.tools.StorageTool',
        'format',
        '-t',
        'AAAAAAAAAAAAAAAAAAAAAQ',
        '-c',
        file,
        ...users,
      );
    },
    serve(file) {
      const [, keys] =
        /^sasl\.oauthbearer\.jwks\.endpoint\.url=(.*)$/m.exec(readFileSync(file, 'utf8')) ?? [];
      // Kafka takes keys for tokens from nowhere else.
      const allowed = keys === undefined ? [] : [`-Dorg.apache.kafka.sasl.oauthbearer.allowed.urls=${keys}`];
      return java(...allowed, 'kafka.Kafka', file);
    },
    isReady: line => line.includes('Kafka Server started'),
  };
}

/** Writes the settings with which Kafka's programs log to stdout. @returns the file */
export function writeKafkaLogging(folder: string, level: 'off' | 'error' | 'warn'): string {
  const file = join(folder, 'log4j2.properties');
  writeFileSync(
    file,
    `rootLogger.level=${level}\nrootLogger.appenderRef.out.ref=out\nappender.out.type=Console\nappender.out.name=out\n`,
  );
  return file;
}
