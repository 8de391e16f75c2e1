import { hashPassword } from '../../admin/password_hash.ts';
import { failed } from '../../model/failure.ts';
import { consoleUsers } from '../../settings/console_users.ts';
import { Misuse } from '../exit_codes.ts';
import { readPassword } from '../input/read_password.ts';
import type { Action } from '../run_action.ts';

const MIN_CHARACTERS = 8;
const MAX_CHARACTERS = 1_000;

export const consoleHashPassword: Action<[user: string], { readonly role: string }> = async (
  { terminal },
  [user],
  { role },
) => {
  const password = await readPassword(terminal, user);
  if (failed(password)) return password;
  if (password.length < MIN_CHARACTERS || password.length > MAX_CHARACTERS) {
    return new Misuse(
      `A password must have ${MIN_CHARACTERS} to ${MAX_CHARACTERS} characters, and this one has ${password.length}`,
    );
  }
  const entry = `${user}:${role}:${await hashPassword(password)}`;
  if (consoleUsers.parse(entry) === undefined) {
    return new Misuse(
      `"${user}" is not a valid user name: it can have letters, digits, ".", "_", "@" and "-"`,
    );
  }
  terminal.stdout.write(`${entry}\n`);
  return undefined;
};
