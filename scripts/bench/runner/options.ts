/* The command line of a benchmark. */
import { Command, InvalidArgumentError, Option } from 'commander';
import { SCRIPTS } from '../../npm_scripts.ts';
import { firstCommentOf } from '../../subcommands.ts';

/**
 * The parser for a benchmark, which adds its options. The first comment of its file is the description. A misuse exits
 * with 2.
 * @param name its subcommand, if it has one
 */
export function benchmark(name?: string): Command {
  const { main, subcommands } = SCRIPTS['bench']!;
  const comment = firstCommentOf(name === undefined ? main! : subcommands[name]!);
  return new Command(`npm run bench -- ${name ?? ''}`.trim())
    .description(comment.replaceAll(/(?<=\S)\n(?=\S)/g, ' '))
    .showHelpAfterError('--help lists the options.')
    .exitOverride(({ exitCode }) => process.exit(exitCode === 0 ? 0 : 2));
}

/** Parses the value of an option. */
export function wholeNumber(text: string): number {
  const value = Number(text);
  if (Number.isSafeInteger(value) && value >= 1) return value;
  throw new InvalidArgumentError('Use a whole number of at least 1.');
}

export const BESIDE_KAFKA = new Option(
  '--beside-kafka',
  'the same work against Apache Kafka in the same run (needs Java and Maven, or --kafka-libs)',
);

export const KAFKA_LIBS = new Option(
  '--kafka-libs <dir>',
  "a folder with Apache Kafka's jars, instead of fetching them with Maven",
);

export const PROGRAM = new Option('--program <file>', "another build's bin/odradek, instead of this one");
