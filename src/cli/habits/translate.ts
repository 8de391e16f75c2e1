import type { Argument, Command, Option } from 'commander';
import { parseLogPosition } from '../../client/log_position.ts';
import { failed } from '../../model/failure.ts';
import { nearestName } from '../../settings/known_keys.ts';
import { Misuse } from '../exit_codes.ts';
import { toolNameOf } from '../kafka_tools/tool_line.ts';
import { entityLine } from './entity_line.ts';
import { CHOICES, COMMAND_NAMES, FLAGS, MODES, NEEDLESS, OPTIONS, REDIRECTS, VERBS } from './words.ts';

/*
 * Translates command lines of people who know Kafka's tools, kcat or rpk: `topics --list`, `-C -t orders`, or options
 * before the command. Only what would be an error otherwise is changed, so a valid line stays as it is.
 */

/** @returns the line that these commands understand, or a Misuse that names a similar command */
export function translate(program: Command, args: readonly string[]): readonly string[] | Misuse {
  if (args[0] === 'complete') return args;
  if (args[0] === 'help') return translate(program, [...args.slice(1), '--help']);
  const noun = args.findIndex(word => resolve(program, [], word)?.join() === 'config');
  const line = noun < 0 ? undefined : entityLine(args.toSpliced(noun, 1));
  if (line !== undefined) return failed(line) ? line : translate(program, line);
  const found = findCommand(program, args);
  if (found === undefined || found instanceof Misuse) return found ?? args;
  const words = translateOptions(found);
  return [
    ...found.path,
    ...(toolNameOf(args[0]) === undefined ? [] : [...consentOf(found, words), ...patternOf(found, words)]),
    ...words,
  ];
}

/** Kafka's tools make their changes without `--execute`, except those that have that option or `--force` themselves. */
function consentOf({ path }: FoundCommand, words: readonly string[]): string[] {
  const whole = path.join(' ');
  const isChosen = words.includes('--execute') || words.includes('--dry-run');
  if (isChosen) return [];
  if (whole === 'acl remove') return ['--needs-answer'];
  if (whole === 'cluster reassign') return words.includes('--cancel') ? ['--execute'] : [];
  return whole === 'group delete' ? ['--execute'] : [];
}

/** With a resource, kafka-acls selects only its literal ACLs. These commands also select those of a prefix. */
function patternOf({ path }: FoundCommand, words: readonly string[]): string[] {
  if (!['acl list', 'acl remove'].includes(path.join(' '))) return [];
  const options = words.map(word => splitOption(word).name);
  const isOpen = !options.includes(PATTERN_OPTION) && options.some(name => ACL_RESOURCES.includes(name));
  return isOpen ? [PATTERN_OPTION, 'literal'] : [];
}

const PATTERN_OPTION = '--resource-pattern-type';
const ACL_RESOURCES = ['--topic', '--group', '--transactional-id', '--delegation-token', '--user-principal'];

interface FoundCommand {
  readonly command: Command;
  readonly path: readonly string[];
  /** The options and arguments. */
  readonly rest: readonly string[];
}

/** @returns undefined if the line names no command */
function findCommand(program: Command, args: readonly string[]): FoundCommand | Misuse | undefined {
  const line = [...args];
  /** Options before the end of the command's name. */
  const early: string[] = [];
  let path: readonly string[] = [];
  let command = program;
  while (command.commands.length > 0) {
    const word = line.shift();
    if (word === undefined || ['-h', '--help', '-v', '--version', '--'].includes(word)) {
      // Without a noun there is nothing to translate.
      if (path.length === 0) return undefined;
      return { command, path, rest: word === undefined ? early : [...early, word, ...line] };
    }
    const isOption = word.startsWith('-');
    const next = isOption ? pathOfOption(program, path, word) : resolve(program, path, word);
    if (next !== undefined) {
      path = next;
      command = commandAt(program, path)!;
    } else if (isOption) {
      early.push(word);
      const hasValue =
        !word.includes('=') &&
        line[0] !== undefined &&
        !line[0].startsWith('-') &&
        resolve(program, path, line[0]) === undefined;
      if (hasValue) early.push(line.shift()!);
    } else {
      return unknownCommand(program, path, word);
    }
  }
  const rest = [...early, ...line];
  const other = REDIRECTS.find(
    ({ from, options }) =>
      from === path.join(' ') && rest.some(word => options.includes(splitOption(word).name)),
  )?.to;
  return { command: (other && commandAt(program, other)) ?? command, path: other ?? path, rest };
}

function commandAt(program: Command, path: readonly string[]): Command | undefined {
  let command: Command | undefined = program;
  for (const name of path) command = command?.commands.find(each => each.name() === name);
  return command;
}

/** Kafka's tools have `--list` for a verb, and kcat has `-C`. */
function pathOfOption(
  program: Command,
  path: readonly string[],
  word: string,
): readonly string[] | undefined {
  if (path.length === 0) return Object.hasOwn(MODES, word) ? MODES[word] : undefined;
  return word.startsWith('--') ? resolve(program, path, word.slice(2)) : undefined;
}

/** Finds the command that the next word means. @returns its whole name */
function resolve(program: Command, path: readonly string[], word: string): readonly string[] | undefined {
  const isThere = (names: readonly string[]) => commandAt(program, names) !== undefined;
  const name = path.length === 0 ? word.replace(/^kafka-|\.(sh|bat)$/g, '') : word;
  if (isThere([...path, name])) return [...path, name];
  const whole = [...path, name].join(' ');
  if (Object.hasOwn(COMMAND_NAMES, whole)) return COMMAND_NAMES[whole];
  if (path.length === 0) return undefined;
  return VERBS.filter(verbs => verbs.includes(word))
    .flatMap(verbs => verbs.map(verb => [...path, verb]))
    .find(isThere);
}

function unknownCommand(program: Command, path: readonly string[], word: string): Misuse {
  const commands = commandAt(program, path)!.commands.filter(each => each.name() !== 'complete');
  const names = commands.map(each => [...path, each.name()].join(' '));
  const text = [...path, word].join(' ');
  const near = nearestName(text, names);
  const advice =
    near === undefined
      ? `"${['odradek', ...path].join(' ')} --help" lists the commands`
      : `Did you mean "odradek ${near}"?`;
  return new Misuse(`unknown command "${text}". ${advice}`);
}

function translateOptions({ command, path, rest }: FoundCommand): string[] {
  const line = [...rest];
  const words: string[] = [];
  const whole = path.join(' ');
  const choices = Object.hasOwn(CHOICES, whole) ? CHOICES[whole]! : {};
  for (let word = line.shift(); word !== undefined; word = line.shift()) {
    if (word === '--') return [...words, word, ...line];
    if (NEEDLESS[whole]?.includes(word) === true) continue;
    if (!word.startsWith('-') || word === '-') {
      words.push(word);
      continue;
    }
    const { name, value } = splitOption(word);
    const known = optionOf(command, name);
    const takeValue = () => value ?? line.shift() ?? '';
    if (known !== undefined && !isPosition(command, known, value ?? line[0])) {
      words.push(word);
      if (known.required && value === undefined && line.length > 0) words.push(line.shift()!);
    } else if (Object.hasOwn(choices, name)) {
      words.push(...choices[name]!(takeValue()));
    } else if (subjectNames(path, command.registeredArguments[0]).includes(name)) {
      words.push(...(command.registeredArguments[0]!.variadic ? takeValue().split(',') : [takeValue()]));
    } else {
      const ours = OPTIONS.find(([names, to]) => names.includes(name) && optionOf(command, to) !== undefined);
      const flag = Object.hasOwn(FLAGS, word) ? FLAGS[word]! : [word];
      const isFlag = flag.every(each => !each.startsWith('-') || optionOf(command, each) !== undefined);
      if (ours !== undefined) words.push(ours[1], positionText(takeValue()));
      else words.push(...(isFlag ? flag : [word]));
    }
  }
  return words;
}

function splitOption(word: string): { readonly name: string; readonly value: string | undefined } {
  if (!word.startsWith('--')) return { name: word.slice(0, 2), value: word.slice(2) || undefined };
  const equals = word.indexOf('=');
  return equals < 0
    ? { name: word, value: undefined }
    : { name: word.slice(0, equals), value: word.slice(equals + 1) };
}

const optionOf = (command: Command, name: string): Option | undefined =>
  command.options.find(({ long, short }) => long === name || short === name);

/** In kcat, s@ begins the time of the first record. */
const positionText = (text: string): string => text.replace(/^s@/, '@');

/** In kcat and rpk, `-o` is the position where to start. */
function isPosition(command: Command, { long }: Option, value: string | undefined): boolean {
  return (
    long === '--output' &&
    command.name() === 'consume' &&
    parseLogPosition(positionText(value ?? ''), 0) !== undefined
  );
}

/** The options with which other tools name the subject of a command, which is an argument here. */
function subjectNames(path: readonly string[], argument: Argument | undefined): readonly string[] {
  if (argument === undefined) return [];
  const subject = argument.name() === 'topic' ? 'topic' : path[0]!;
  const ids =
    argument.name() === 'id' ? ['--id', `--${subject}-id`, '--controller-id', '--transactional-id'] : [];
  return [`--${subject}`, `-${subject[0]}`, ...ids];
}
