import { ERROR_NAMES } from '../../model/error_codes.ts';
import { denialOf, partsOf, RESOURCE_NAMES, type RequiredRight, type Right } from '../../security/rights.ts';
import type { ApiHandler } from '../api_handler.ts';

const HEAD = `# ACLs for each API

The permissions that Kafka's clients need. Nodes check them if \`authorizer.class.name\` is set; otherwise every client can
send every request. The table lists the APIs that Odradek serves. \`npm run docs -- rights\` makes it from
\`src/node/features/all_features.ts\`.

A permission is an operation on a resource, as in Kafka's ACLs. \`READ\`, \`WRITE\`, \`DELETE\` and \`ALTER\` include
\`DESCRIBE\`, and \`ALTER_CONFIGS\` includes \`DESCRIBE_CONFIGS\`. If a request names several topics, groups or
transactional ids, each is checked by itself: only those without the permission get the error.

Nodes need permissions for the requests that they send to each other, too. Put their users into \`super.users\`.

| API | permission | for | without it |
|---|---|---|---|
`;

const CALLS_HEAD = `
## Odradek's own calls

The commands for trash, backups, restores and mirrors make [calls that Kafka lacks](apis.md#odradeks-own-calls). The audit
log names them as here. The calls between nodes need \`CLUSTER_ACTION\` on the cluster.

| call | permission | for | without it |
|---|---|---|---|
`;

/** The rights that the APIs and the private calls of clients need, as a page of Markdown. */
export function rightsDocument(handlers: readonly ApiHandler[]): string {
  const apis = handlers.map(({ api, rights }) => rowsOf(`${api.name} (${api.key})`, rights));
  const calls = handlers
    .flatMap(handler => handler.calls)
    .filter(({ route }) => route === 'fromClients')
    .map(({ name, rights }) => rowsOf(name, rights));
  return [HEAD, ...apis, CALLS_HEAD, ...calls].join('');
}

function rowsOf(name: string, rights: readonly RequiredRight[]): string {
  const rows = rights.map((required, at) => [
    at === 0 ? name : '',
    rightText(required),
    required.for ?? '',
    denialText(required),
  ]);
  return (rows.length > 0 ? rows : [[name, 'none', '', '']])
    .map(cells => `| ${cells.join(' | ')} |\n`)
    .join('');
}

function rightText({ right, or, each }: RequiredRight): string {
  const [operation, type] = partsOf(right);
  const isOfSeveral = each === true && type !== 'Cluster';
  const text = `\`${operation}\` on ${isOfSeveral ? 'each' : 'the'} ${RESOURCE_NAMES[type]}`;
  if (or === undefined) return text;
  if (or === 'WRITE any Topic') return `${text}, or \`WRITE\` on any topic`;
  const [otherOperation, otherType] = partsOf(or as Right);
  return `${text}, or \`${otherOperation}\` on the ${RESOURCE_NAMES[otherType]}`;
}

function denialText(required: RequiredRight): string {
  const denied = denialOf(required);
  return denied === 'left out' ? 'left out of the response' : `\`${ERROR_NAMES.get(denied)}\``;
}
