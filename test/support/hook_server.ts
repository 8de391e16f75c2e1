import http from 'node:http';
import type { AddressInfo } from 'node:net';

interface Received {
  readonly path: string;
  readonly body: unknown;
  readonly authorization?: string;
}

/** Accepts what is posted to it, like a webhook. */
export class HookServer {
  readonly received: Received[] = [];
  /** The status of its responses. */
  status = 200;
  headers: http.OutgoingHttpHeaders = {};
  /** Responses by path, instead of `status`. */
  readonly redirects = new Map<string, { readonly status: number; readonly location: string }>();
  /** Whether a response quotes the path, as many servers do. */
  isEchoing = false;
  readonly #server: http.Server;

  private constructor(server: http.Server) {
    this.#server = server;
  }

  static async start(): Promise<HookServer> {
    const server = http.createServer();
    const hook = new HookServer(server);
    server.on('request', (request, response) => {
      const chunks: Buffer[] = [];
      request.on('data', chunk => chunks.push(chunk));
      request.on('end', () => {
        const body = JSON.parse(Buffer.concat(chunks).toString());
        const path = request.url!;
        const redirect = hook.redirects.get(path);
        if (redirect !== undefined) {
          response.writeHead(redirect.status, { location: redirect.location }).end();
          return;
        }
        const { authorization } = request.headers;
        if (hook.status === 200)
          hook.received.push({ path, body, ...(authorization !== undefined && { authorization }) });
        response.writeHead(hook.status, hook.headers);
        response.end(hook.isEchoing ? `Cannot POST ${path}` : 'answer');
      });
    });
    await new Promise<void>(resolve => server.listen(0, '127.0.0.1', resolve));
    return hook;
  }

  get url(): string {
    return `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}`;
  }

  close(): void {
    this.#server.close();
    this.#server.closeAllConnections();
  }
}
