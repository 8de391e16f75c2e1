import { API_BY_KEY } from '../messages/apis.ts';
import { titleOf } from '../model/capability.ts';
import { groupBy } from '../model/group_by.ts';
import type { ServedApi } from './served_api.ts';

const HEAD = `# Protocol APIs

All APIs of Kafka 4.4, with the versions that Odradek serves. \`npm run docs -- rights\` generates this page.
\`odradek api-versions\` asks a running cluster.

| key | API | versions | listeners |
|--:|---|---|---|
`;

const CALLS_HEAD = `
## Odradek's own calls

These calls travel in a tagged field of a request without topics, which Kafka and older releases answer without doing
anything. The audit log and the metrics of requests show them under their own names, and not as their carriers.
[ACLs](acls.md#odradeks-own-calls) has their permissions. They are not a public interface.

| calls | way | timeout | carrier | needs a release with |
|---|---|---|---|---|
`;

const WAYS = {
  fromClients: 'client to broker',
  toBrokers: 'broker to broker',
  toController: 'broker to controller',
} as const;

function callRows({ api, calls }: ServedApi): string[] {
  const byRest = groupBy(calls, ({ capability, route, timeoutMs }) => {
    const timeout = timeoutMs === undefined ? "the client's" : `${timeoutMs / 1000} s`;
    return `${WAYS[route]} | ${timeout} | ${api.name} | ${titleOf(capability)}`;
  });
  return Array.from(byRest, ([rest, alike]) => `| ${alike.map(({ name }) => name).join(', ')} | ${rest} |\n`);
}

/** The manual's page with the served versions of each API, and the private calls. */
export function apisDocument(served: readonly ServedApi[]): string {
  const rows = Array.from(API_BY_KEY.values(), ({ key, name }) => {
    const row = served.find(({ api }) => api.key === key);
    if (row === undefined) return `| ${key} | ${name} | **not supported** | |\n`;
    const { lowest, highest } = row.versions;
    return `| ${key} | ${name} | ${lowest === highest ? lowest : `${lowest}-${highest}`} | ${row.listeners.join(', ')} |\n`;
  });
  return [HEAD, ...rows, CALLS_HEAD, ...served.flatMap(callRows)].join('');
}
