import { shellWord } from './shell_word.ts';

interface StuckGroup {
  readonly group: string;
  readonly topic: string;
  readonly partition: number;
  /** The offset of the record that the group gets next. */
  readonly offset: bigint | string;
}

/** The command that shows the record at which a group is stuck, and asks whether to skip it. */
export function skipCommand({ group, offset, partition, topic }: StuckGroup): string {
  return `odradek group skip -t ${topic}:${partition} --offset ${offset} --wait 5m ${lastArgument(group)}`;
}

/** Quotes the name that ends a command. One that looks like an option follows `--`. */
export function lastArgument(name: string): string {
  return `${name.startsWith('-') ? '-- ' : ''}${shellWord(name)}`;
}
