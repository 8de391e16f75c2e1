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
  return groupCommand('skip', group, `-t ${topic}:${partition} --offset ${offset} --wait 5m`);
}

/** A command for a group. A name that looks like an option comes last, after `--`. */
export function groupCommand(verb: string, group: string, options: string): string {
  const name = shellWord(group);
  return `odradek group ${verb} ${group.startsWith('-') ? `${options} -- ${name}` : `${name} ${options}`}`;
}
