import { listUsers, setPassword } from '../../client/admin/users.ts';
import { Errors } from '../../model/error_codes.ts';
import { Failure, failed } from '../../model/failure.ts';
import { shellWord } from '../../monitor/alerts/rules/shell_word.ts';
import type { CommandContext } from '../command_context.ts';
import { readPassword } from '../input/read_password.ts';
import type { Action } from '../run_action.ts';
import { reportOutcomes } from './report_outcomes.ts';

interface Options {
  readonly passwordFile?: string;
  readonly asNode?: string;
}

export const userAdd: Action<[name: string], Options> = (context, [name], options) =>
  change(context, name, { ...options, isNew: true });

export const userPassword: Action<[name: string], Options> = (context, [name], options) =>
  change(context, name, { ...options, isNew: false });

async function change(
  context: CommandContext,
  name: string,
  { asNode, isNew, passwordFile: file }: Options & { readonly isNew: boolean },
): Promise<number | Failure> {
  const settings = asNode === undefined ? undefined : await context.settings();
  if (failed(settings)) return settings;
  const login = settings?.security.sasl;
  if (login !== undefined && 'username' in login && login.mechanism !== 'PLAIN' && login.username === name) {
    const text = `Brokers authenticate to each other as "${name}", and a new password would lock them out. The password is in the JAAS settings of ${asNode}`;
    return new Failure(Errors.INVALID_REQUEST, text);
  }
  const client = await context.connect();
  if (failed(client)) return client;
  const users = await listUsers(client, [name]);
  if (failed(users)) return users;
  if (users.length > 0 && isNew) {
    const text = `There is a user "${name}" already: "odradek user password ${shellWord(name)}" changes the password`;
    return new Failure(Errors.DUPLICATE_RESOURCE, text);
  }
  if (users.length === 0 && !isNew)
    return new Failure(Errors.RESOURCE_NOT_FOUND, `There is no user "${name}"`);
  const password = await readPassword(context.terminal, name, { file });
  if (failed(password)) return password;
  const failure = await setPassword(client, name, password);
  const done = isNew ? 'added' : 'has a new password';
  return await reportOutcomes(context, [{ name, failure }], { noun: 'user', done });
}
