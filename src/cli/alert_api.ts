import { explainHttpError, type HttpAnswer, type HttpRequest, httpRequest } from '../io/http_request.ts';
import { Errors } from '../model/error_codes.ts';
import { Failure, failed } from '../model/failure.ts';
import type { CommandContext } from './command_context.ts';
import { Misuse } from './exit_codes.ts';

export interface HttpOptions {
  readonly http?: string;
}

const DEFAULT_URL = 'http://127.0.0.1:9080';
const TIMEOUT_MS = 5_000;
const MAX_ANSWER_BYTES = 64 * 1024 * 1024;

/** The HTTP address of a node. */
export interface HttpNode {
  readonly url: URL;
  /** Opens connections to an https:// address; undefined to trust the certificates that Node trusts. */
  readonly connect: HttpRequest['connect'];
}

/**
 * Returns the HTTP addresses of the nodes, from `--http` or the environment. The trust store in the client settings
 * counts for https:// addresses too.
 */
export async function httpNodes(context: CommandContext, options: HttpOptions): Promise<HttpNode[] | Misuse> {
  const urls = nodeUrls(context, options);
  if (urls instanceof Misuse) return urls;
  const connect = urls.some(({ protocol }) => protocol === 'https:') ? await connector(context) : undefined;
  return urls.map(url => ({ url, connect }));
}

async function connector(context: CommandContext): Promise<HttpRequest['connect']> {
  const settings = await context.settings();
  if (failed(settings) || settings.security.tls === undefined) return undefined;
  const { ClientCredentials } = await import('../io/tls/client_credentials.ts');
  const { NoteLogger } = await import('./terminal_context.ts');
  const logger = new NoteLogger(text => context.note(`odradek: ${text}`));
  const connect = await new ClientCredentials(logger).connector(settings.security.tls);
  return place => connect({ ...place, keepAliveInitialDelay: 0 });
}

function nodeUrls({ terminal }: CommandContext, { http }: HttpOptions): URL[] | Misuse {
  const texts = (http ?? terminal.environment['ODRADEK_HTTP'] ?? DEFAULT_URL).split(',');
  const urls: URL[] = [];
  for (const text of texts.map(each => each.trim()).filter(each => each !== '')) {
    const whole = /^https?:\/\//.test(text) ? text : `http://${text}`;
    if (!URL.canParse(whole))
      return new Misuse(`--http has "${text}", which is not an address such as http://host:9080`);
    urls.push(new URL(whole));
  }
  return urls.length > 0 ? urls : new Misuse('--http needs an address such as http://host:9080');
}

interface ApiRequest {
  readonly method?: 'GET' | 'POST' | 'DELETE';
  readonly body?: unknown;
}

/** Sends a request to one node. @returns undefined for a response without a body */
export async function askNode<T>(
  { connect, url }: HttpNode,
  path: string,
  { body, method = 'GET' }: ApiRequest = {},
): Promise<T | Failure> {
  let response: HttpAnswer;
  try {
    response = await httpRequest(new URL(path, url.origin), {
      method,
      connect,
      timeoutMs: TIMEOUT_MS,
      maxBytes: MAX_ANSWER_BYTES,
      headers: { ...credentialsOf(url), ...(method === 'POST' && { 'content-type': 'application/json' }) },
      ...(method === 'POST' && { body: JSON.stringify(body ?? {}) }),
    });
  } catch (error) {
    const why = explainHttpError(url, error as Error);
    const text = `Cannot reach ${url.origin}: ${why}. Is a node with http.listeners running there? Use --http for another address`;
    return new Failure(Errors.UNKNOWN_SERVER_ERROR, text);
  }
  const content = response.text;
  let answer: unknown;
  try {
    answer = content === '' ? undefined : JSON.parse(content);
  } catch {
    answer = undefined;
  }
  const isOk = response.status >= 200 && response.status < 300;
  if (isOk && (content === '' || answer !== undefined)) return answer as T;
  const { error } = (answer ?? {}) as { error?: string };
  const why = error ?? `${path} returned the status ${response.status}. Is this a node of Odradek?`;
  return new Failure(Errors.UNKNOWN_SERVER_ERROR, `${url.origin}: ${why}`);
}

/** Returns a header with the user name and password of the address, for nodes with `console.auth`. */
function credentialsOf({ password, username }: URL): Record<string, string> {
  if (username === '') return {};
  const text = `${decodeURIComponent(username)}:${decodeURIComponent(password)}`;
  return { authorization: `Basic ${Buffer.from(text).toString('base64')}` };
}

/** Asks all nodes. Prints a note for each that does not answer. @returns the first failure if none answers */
export async function askNodes<T>(
  context: CommandContext,
  nodes: readonly HttpNode[],
  path: string,
): Promise<T[] | Failure> {
  const answers = await Promise.all(nodes.map(node => askNode<T>(node, path)));
  const good = answers.filter((answer): answer is Awaited<T> & T => !failed(answer));
  const bad = answers.filter(failed);
  if (good.length === 0) return bad[0]!;
  for (const failure of bad) context.note(`odradek: ${failure.message}`);
  return good;
}
