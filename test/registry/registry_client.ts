import assert from 'node:assert/strict';
import type { TestContext } from 'node:test';
import type { Cluster, ClusterOptions } from '../../src/testing/api.ts';
import { startCluster } from '../../src/testing/start_cluster.ts';

export const recordOf = (...names: readonly string[]): string =>
  JSON.stringify({
    type: 'record',
    name: 'R',
    fields: names.map(name => ({ name, type: 'int', default: 0 })),
  });

/** Requests to a registry. A route is `METHOD /path`. */
export class RegistryClient {
  readonly url: string;
  readonly #headers: Record<string, string>;

  constructor(url: string, headers: Record<string, string> = {}) {
    this.url = url;
    this.#headers = { 'content-type': 'application/vnd.schemaregistry.v1+json', ...headers };
  }

  as(login: string): RegistryClient {
    return new RegistryClient(this.url, { authorization: `Basic ${Buffer.from(login).toString('base64')}` });
  }

  async send(route: string, body?: unknown) {
    const [method = '', path] = route.split(' ');
    const response = await fetch(this.url + path, {
      method,
      headers: this.#headers,
      body: typeof body === 'string' ? body : JSON.stringify(body),
    });
    const text = await response.text();
    return { status: response.status, text, json: text === '' ? undefined : JSON.parse(text) };
  }

  async ok(route: string, body?: unknown) {
    const { json, status, text } = await this.send(route, body);
    assert.equal(status, 200, `${route}: ${text}`);
    return json;
  }

  /** @returns the message */
  async refused(code: number, route: string, body?: unknown): Promise<string> {
    const { json, status, text } = await this.send(route, body);
    assert.deepEqual(
      [status, json.error_code],
      [Number(String(code).slice(0, 3)), code],
      `${route}: ${text}`,
    );
    return json.message;
  }

  /** @returns the id and the version */
  async register(subject: string, schema: string, more = {}): Promise<[number, number]> {
    const { id, version } = await this.ok(`POST /subjects/${encodeURIComponent(subject)}/versions`, {
      schema,
      ...more,
    });
    return [id, version];
  }
}

export async function startRegistry(
  context: TestContext,
  options: ClusterOptions = {},
): Promise<{ readonly cluster: Cluster; readonly api: RegistryClient }> {
  const cluster = await startCluster({ schemaRegistry: true, ...options });
  context.after(() => cluster.stop());
  return { cluster, api: new RegistryClient(cluster.schemaRegistryUrl!) };
}
