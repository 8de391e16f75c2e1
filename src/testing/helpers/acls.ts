import type { AclOptions } from '../api.ts';
import { warnOfUnknownKeys } from './options.ts';

/** Kafka's codes. */
const OPERATIONS: Readonly<Record<string, number>> = {
  all: 2,
  read: 3,
  write: 4,
  create: 5,
  delete: 6,
  alter: 7,
  describe: 8,
};
const RESOURCES = [
  ['topic', 2],
  ['group', 3],
  ['transactionalId', 5],
] as const;
const [LITERAL, ALLOW] = [3, 3];

export function aclsOf(rule: AclOptions) {
  warnOfUnknownKeys('An ACL', rule, ['user', 'allow', ...RESOURCES.map(([key]) => key)]);
  const resources = RESOURCES.filter(([key]) => rule[key] !== undefined);
  const operations = [rule.allow].flat().map(name => OPERATIONS[String(name).toLowerCase()] ?? 0);
  if (typeof rule.user !== 'string' || resources.length === 0 || operations.includes(0)) {
    throw new TypeError(
      `The ACL ${JSON.stringify(rule)} needs user, allow (${Object.keys(OPERATIONS).join(', ')}), and topic, group or transactionalId`,
    );
  }
  const principal = `User:${rule.user.replace(/^User:/, '')}`;
  return resources.flatMap(([key, resourceType]) =>
    operations.map(operation => ({
      resourceType,
      resourceName: rule[key]!,
      patternType: LITERAL,
      principal,
      host: '*',
      operation,
      permissionType: ALLOW,
    })),
  );
}
