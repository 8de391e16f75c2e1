/** The administrator whom `first.admin` names. */
export interface FirstAdmin {
  readonly name: string;
  readonly password: string;
}

/** The parser of `first.admin`. The name ends at the first colon, so the password may contain others. */
export const firstAdmin = {
  allowed: 'name:password, and neither may be empty',
  parse(text: string): FirstAdmin | undefined {
    const [, name, password] = /^([^:\s]+):(.+)$/.exec(text.trim()) ?? [];
    return name === undefined || password === undefined ? undefined : { name, password };
  },
};
