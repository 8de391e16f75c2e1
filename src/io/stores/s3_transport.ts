import { NodeHttpHandler } from '@smithy/node-http-handler';
import { HttpProxyAgent } from 'http-proxy-agent';
import { HttpsProxyAgent } from 'https-proxy-agent';
import { findProxy } from './find_proxy.ts';

const CONNECT_TIMEOUT_MS = 10_000;
/** The time without a byte after which a connection counts as dead. */
const SILENCE_TIMEOUT_MS = 30_000;
/** The SDK's own limit for the connections to one host. */
const MAX_CONNECTIONS = 50;

const TIMEOUTS = { connectionTimeout: CONNECT_TIMEOUT_MS, socketTimeout: SILENCE_TIMEOUT_MS };
const AGENT_OPTIONS = { keepAlive: true, maxSockets: MAX_CONNECTIONS, timeout: SILENCE_TIMEOUT_MS };

/** Gets the proxy of each request, without its login; undefined for a direct request. */
export type RouteListener = (proxy: string | undefined) => void;

/** The library guesses this from the call stack. Its guesses for one tunnel differ, so it would never reuse one. */
class TunnelAgent extends HttpsProxyAgent<string> {
  override isSecureEndpoint(): boolean {
    return true;
  }
}

/**
 * Sends the SDK's requests to S3 and STS, each directly or through its proxy. The SDK asks for the credentials of an
 * instance or a container over connections of its own.
 */
export class S3Transport extends NodeHttpHandler {
  readonly #onRoute: RouteListener | undefined;
  /** The connections through each proxy, by its URL. The environment names at most two. */
  readonly #proxied = new Map<string, NodeHttpHandler>();

  constructor(onRoute?: RouteListener) {
    super(TIMEOUTS);
    this.#onRoute = onRoute;
  }

  override async handle(
    ...[request, options]: Parameters<NodeHttpHandler['handle']>
  ): ReturnType<NodeHttpHandler['handle']> {
    const proxy = findProxy(new URL(`${request.protocol}//${request.hostname}:${request.port ?? ''}`));
    this.#onRoute?.(proxy?.origin);
    return await (proxy === undefined
      ? super.handle(request, options)
      : this.#through(proxy).handle(request, options));
  }

  override destroy(): void {
    super.destroy();
    for (const handler of this.#proxied.values()) handler.destroy();
  }

  #through({ href }: URL): NodeHttpHandler {
    const handler =
      this.#proxied.get(href) ??
      new NodeHttpHandler({
        ...TIMEOUTS,
        httpAgent: new HttpProxyAgent(href, AGENT_OPTIONS),
        httpsAgent: new TunnelAgent(href, AGENT_OPTIONS),
      });
    this.#proxied.set(href, handler);
    return handler;
  }
}
