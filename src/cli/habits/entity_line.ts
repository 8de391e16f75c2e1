/*
 * kafka-configs names what it changes with options: `--entity-type topics --entity-name orders --alter --add-config a=b`.
 * Here that is `config set topic/orders a=b`.
 */

import { Misuse } from '../exit_codes.ts';

/** The options of kafka-configs, by what follows them. */
const WITH_VALUE = new Set(['--add-config', '--delete-config']);
const ALONE = new Set(['--describe', '--alter', '--all']);

/**
 * Translates the options after `config`.
 * @returns undefined if the line does not name an entity in the way of kafka-configs
 */
export function entityLine(words: readonly string[]): readonly string[] | Misuse | undefined {
  const given = new Map<string, string>();
  const types: string[] = [];
  const names: (string | undefined)[] = [];
  const rest: string[] = [];
  const line =
    words.includes('--describe') || words.includes('--alter') ? words.flatMap(withLongNames) : [...words];
  for (let word = line.shift(); word !== undefined; word = line.shift()) {
    const [option = '', value] = word.split(/=(.*)/s);
    const takeValue = () => value ?? line.shift() ?? '';
    if (option === '--entity-type') types.push(takeValue());
    else if (option === '--entity-name') names.push(takeValue());
    else if (word === '--entity-default') names.push(undefined);
    else if (WITH_VALUE.has(option) && given.has(option))
      return new Misuse(`${option} is given twice: give it once, with commas between the settings`);
    else if (WITH_VALUE.has(option)) given.set(option, takeValue());
    else if (ALONE.has(word)) given.set(word, '');
    else rest.push(word);
  }
  const [[type], [name]] = [types, names];
  if (type === undefined) return undefined;
  const [added, deleted] = [given.get('--add-config'), given.get('--delete-config')];
  const isOfClients = types.every(each => Object.hasOwn(QUOTA_OPTIONS, each));
  if (given.has('--describe') && (added ?? deleted) !== undefined)
    return new Misuse('--describe changes nothing: --add-config and --delete-config need --alter');
  if (isOfClients && names.includes('*'))
    return new Misuse('--entity-name "*" is not supported. For all users or clients, use --entity-default');
  if (isOfClients && /SCRAM-/i.test(`${added} ${deleted}`)) {
    if (types.join() !== 'users' || name === undefined)
      return new Misuse('SCRAM credentials need --entity-type users and --entity-name');
    const changes = [...given].filter(([option]) => WITH_VALUE.has(option)).flat();
    return ['user', 'credentials', name, ...changes, ...rest];
  }
  if (types.join() === 'topics' && name === undefined && given.has('--describe'))
    return ['topic', 'describe', ...rest];
  if (types.join() === 'topics' && name !== undefined && added !== undefined && deleted !== undefined) {
    const changes = [
      ...splitPairs(added).map(pair => `--config=${pair}`),
      ...deleted.split(',').map(key => `--unset=${key}`),
    ];
    return ['topic', 'alter', name, ...changes, ...rest];
  }
  if (added !== undefined && deleted !== undefined)
    return new Misuse('--add-config and --delete-config do not work together here: run two commands');
  if (isOfClients) {
    if (added === undefined && deleted === undefined) {
      const entities = types.map(
        (each, at) => QUOTA_OPTIONS[each]!.slice(2) + (at < names.length ? `=${names[at] ?? '*'}` : ''),
      );
      return ['quota', 'of', ...entities, ...rest];
    }
    if (names.length < types.length)
      return new Misuse('Each --entity-type needs --entity-name or --entity-default');
    const change = added === undefined ? ['unset', ...deleted!.split(',')] : ['set', ...splitPairs(added)];
    return [
      'quota',
      ...change,
      ...types.flatMap((each, at) => [QUOTA_OPTIONS[each]!, names[at] ?? '*']),
      ...rest,
    ];
  }
  if (types.length > 1) return new Misuse('Only users and clients can be combined: give one --entity-type');
  if (names.length === 0) return new Misuse('--entity-type needs --entity-name or --entity-default');
  const entity = [
    type === 'client-metrics' ? type : type.replace(/s$/, ''),
    ...(name === undefined ? [] : [name]),
  ].join('/');
  if (added !== undefined) return ['config', 'set', entity, ...splitPairs(added), ...rest];
  if (deleted !== undefined) return ['config', 'unset', entity, ...deleted.split(','), ...rest];
  return ['config', 'get', entity, ...(given.has('--all') ? [] : ['--set-only']), ...rest];
}

/** `--topic orders` is short for `--entity-type topics --entity-name orders`. */
function withLongNames(word: string): string[] {
  const [, type, ending] = /^--(topic|broker|user|client|ip|group)(-defaults|=.*)?$/s.exec(word) ?? [];
  if (type === undefined) return [word];
  return [
    '--entity-type',
    `${type}s`,
    ending === '-defaults' ? '--entity-default' : `--entity-name${ending ?? ''}`,
  ];
}

/** In Kafka, quotas are settings of clients. */
const QUOTA_OPTIONS: Readonly<Record<string, string>> = {
  users: '--user',
  clients: '--client-id',
  ips: '--ip',
};

/** Splits `a=b,c=[d,e]`: a list is in brackets. */
function splitPairs(text: string): string[] {
  return text.split(/,(?![^[]*\])/).map(pair => pair.replace(/=\[(.*)\]$/, '=$1'));
}
