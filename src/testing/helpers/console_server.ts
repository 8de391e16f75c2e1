import { once } from 'node:events';
import type { AddressInfo } from 'node:net';
import type { HttpAddress } from '../../settings/address.ts';
import type { TestNode } from '../test_node.ts';

/** The console or the schema registry of a cluster on loopback. Any running node answers, so the address outlives kills and restores. */
export class ConsoleServer {
  url: string | undefined;
  addresses: readonly HttpAddress[] = [];
  close = (): void => {};

  async open(nodes: readonly TestNode[], routes: 'httpApp' | 'registryApp'): Promise<void> {
    const { createServer } = await import('node:http');
    const { getRequestListener } = await import('@hono/node-server');
    const server = createServer(
      getRequestListener(
        async (request, bindings) => {
          const app = await (nodes.find(node => node.isAnswering) ?? nodes.find(node => node.isRunning))?.[
            routes
          ]();
          return app?.fetch(request, bindings) ?? new Response('No broker is running', { status: 503 });
        },
        { overrideGlobalObjects: false },
      ),
    );
    await once(server.listen(0, '127.0.0.1').unref(), 'listening');
    const { port } = server.address() as AddressInfo;
    this.url = `http://127.0.0.1:${port}`;
    this.addresses = [{ host: '127.0.0.1', port, isSecure: false }];
    this.close = () => server.close().closeAllConnections();
  }
}
