import { API_BY_KEY } from '../messages/apis.ts';
import type { ServedApi } from './served_api.ts';

const HEAD = `# Protocol APIs

All APIs of Kafka 4.4, with the versions that Odradek serves. \`npm run docs:rights\` generates this page.
\`odradek api-versions\` asks a running cluster.

| key | API | versions | listeners |
|--:|---|---|---|
`;

/** The manual's page with the served versions of each API. */
export function apisDocument(served: readonly ServedApi[]): string {
  const rows = Array.from(API_BY_KEY.values(), ({ key, name }) => {
    const row = served.find(({ api }) => api.key === key);
    if (row === undefined) return `| ${key} | ${name} | **not supported** | |\n`;
    const { lowest, highest } = row.versions;
    return `| ${key} | ${name} | ${lowest === highest ? lowest : `${lowest}-${highest}`} | ${row.listeners.join(', ')} |\n`;
  });
  return HEAD + rows.join('');
}
