/*
 * kafka-configs names what it changes with options: `--entity-type topics --entity-name orders --alter --add-config a=b`.
 * Here that is `config set topic/orders a=b`.
 */

import { Misuse } from '../exit_codes.ts';

/** The options of kafka-configs, by what follows them. */
const WITH_VALUE = new Set(['--entity-type', '--entity-name', '--add-config', '--delete-config']);
const ALONE = new Set(['--describe', '--alter', '--entity-default', '--all']);

/**
 * Translates the options after `config`.
 * @returns undefined if the line does not name an entity in the way of kafka-configs
 */
export function entityLine(words: readonly string[]): readonly string[] | Misuse | undefined {
  const given = new Map<string, string>();
  const rest: string[] = [];
  const line = [...words];
  for (let word = line.shift(); word !== undefined; word = line.shift()) {
    const [option = '', value] = word.split(/=(.*)/s);
    if (WITH_VALUE.has(option)) given.set(option, value ?? line.shift() ?? '');
    else if (ALONE.has(word)) given.set(word, '');
    else rest.push(word);
  }
  const type = given.get('--entity-type');
  if (type === undefined) return undefined;
  const name = given.get('--entity-name');
  if (Object.hasOwn(QUOTA_OPTIONS, type)) return quotaLine(type, name ?? '*', { given, rest });
  const entity = [
    type === 'client-metrics' ? type : type.replace(/s$/, ''),
    ...(name === undefined ? [] : [name]),
  ].join('/');
  const [added, deleted] = [given.get('--add-config'), given.get('--delete-config')];
  if (added !== undefined) return ['config', 'set', entity, ...splitPairs(added), ...rest];
  if (deleted !== undefined) return ['config', 'unset', entity, ...deleted.split(','), ...rest];
  return ['config', 'get', entity, ...(given.has('--all') ? [] : ['--set-only']), ...rest];
}

/** In Kafka, quotas are settings of clients. */
const QUOTA_OPTIONS: Readonly<Record<string, string>> = {
  users: '--user',
  clients: '--client-id',
  ips: '--ip',
};

function quotaLine(
  type: string,
  name: string,
  { given, rest }: { readonly given: ReadonlyMap<string, string>; readonly rest: readonly string[] },
): readonly string[] | Misuse {
  const [added, deleted] = [given.get('--add-config'), given.get('--delete-config')];
  if (/SCRAM-/i.test(`${added} ${deleted}`)) {
    if (type !== 'users' || !given.has('--entity-name'))
      return new Misuse('SCRAM credentials need --entity-type users and --entity-name');
    const changes = [...given].filter(([option]) => option.endsWith('-config')).flat();
    return ['user', 'credentials', name, ...changes, ...rest];
  }
  if (added === undefined && deleted === undefined) return ['quota', 'list', ...rest];
  const words = added === undefined ? ['unset', ...deleted!.split(',')] : ['set', ...splitPairs(added)];
  return ['quota', ...words, QUOTA_OPTIONS[type]!, name, ...rest];
}

/** Splits `a=b,c=[d,e]`: a list is in brackets. */
function splitPairs(text: string): string[] {
  return text.split(/,(?![^[]*\])/).map(pair => pair.replace(/=\[(.*)\]$/, '=$1'));
}
