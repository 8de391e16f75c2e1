/* The programs that the suite can run beside Odradek: any other command, and Apache Kafka, which checks the suite itself. */
import { type Engine, kafkaEngine, odradekEngine } from '../harness/engines.ts';

/** `COMMAND serve -c {file}`: {file} stands for the node's server.properties. */
export function commandEngine(template: string): Engine {
  const words = template.trim().split(/\s+/);
  return {
    ...odradekEngine(),
    name: template,
    serve(file) {
      const [program, ...args] = words.map(word => word.replaceAll('{file}', file));
      return { file: program!, args };
    },
  };
}

/** Apache Kafka with a small heap, and a log that says when it is ready. @param jvm further options of Java */
export const smallKafkaEngine = (classPath: string, ...jvm: string[]): Engine =>
  kafkaEngine(classPath, 'log4j2-broker.properties', ['-Xmx512m', '-XX:+UseSerialGC', ...jvm]);
