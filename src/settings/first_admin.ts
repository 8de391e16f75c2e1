/** A user of `first.admin` or `first.users`. */
export interface FirstUser {
  readonly name: string;
  readonly password: string;
}

/** The parser of `first.admin`. The name ends at the first colon, so the password may contain others. */
export const firstAdmin = {
  allowed: 'name:password, and neither may be empty',
  parse(text: string): FirstUser | undefined {
    const [, name, password] = /^([^:\s]+):(.+)$/.exec(text.trim()) ?? [];
    return name === undefined || password === undefined ? undefined : { name, password };
  },
};

/** The controller salts all passwords in one step, which takes about 4 ms for each user. */
const MAX_FIRST_USERS = 40;

/** The parser of `first.users`. */
export const firstUsers = {
  allowed: `up to ${MAX_FIRST_USERS} lines of name:password, with each name once`,
  parse(text: string): readonly FirstUser[] | undefined {
    const lines = text.split('\n').filter(line => line.trim() !== '');
    const users = lines.flatMap(line => firstAdmin.parse(line) ?? []);
    const names = new Set(users.map(({ name }) => name));
    return names.size === lines.length && names.size <= MAX_FIRST_USERS ? users : undefined;
  },
};
