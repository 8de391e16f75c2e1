import { topicNameProblem } from '../../../../model/topic_name.ts';
import { shellWord } from '../../../../monitor/alerts/rules/shell_word.ts';
import { parseTime } from '../../format/times.ts';

/** The fields of the form, as the user typed them. An empty one leaves the choice to the command. */
export interface RestoreChoice {
  readonly time: string;
  readonly topic: string;
  readonly newName: string;
  readonly broker: string;
  readonly allowsPartial: boolean;
}

export const NO_CHOICE: RestoreChoice = {
  time: '',
  topic: '',
  newName: '',
  broker: '',
  allowsPartial: false,
};

interface RestoreCommand {
  /** Undefined while a field is wrong: without that field, the command would restore something else. */
  readonly text: string | undefined;
  readonly problems: Readonly<Record<'time' | 'topic' | 'newName', string | undefined>>;
}

/** Builds the command that shows the plan of a restore, and asks before it acts. */
export function restoreCommand(
  url: string,
  choice: RestoreChoice,
  timeZone: 'local' | 'utc',
): RestoreCommand {
  const [time, topic, newName] = [choice.time.trim(), choice.topic.trim(), choice.newName.trim()];
  const timeMs = parseTime(time, timeZone);
  const nameProblem = (name: string) => (name === '' ? undefined : topicNameProblem(name));
  const problems = {
    time: time !== '' && timeMs === undefined ? 'Write a time such as 2026-11-30 12:00' : undefined,
    topic: nameProblem(topic),
    newName: newName !== '' && topic === '' ? 'Name the topic that gets this name' : nameProblem(newName),
  };
  if (Object.values(problems).some(problem => problem !== undefined)) return { text: undefined, problems };
  const words = [
    url,
    ...(timeMs === undefined ? [] : ['--at', new Date(timeMs).toISOString()]),
    ...(choice.allowsPartial ? ['--partial'] : []),
    ...(topic === '' ? [] : ['--topic', topic]),
    ...(newName === '' ? [] : ['--as', newName]),
    // A default would send the records to whichever cluster the user's profile names.
    ...['-B', choice.broker.trim() || 'HOST:PORT'],
  ];
  return { text: `odradek backup restore ${words.map(shellWord).join(' ')}`, problems };
}
