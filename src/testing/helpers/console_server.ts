import { once } from 'node:events';
import type { AddressInfo } from 'node:net';
import type { HttpAddress } from '../../settings/address.ts';
import type { TestNode } from '../test_node.ts';

const unavailable = (text: string) => new Response(text, { status: 503 });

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
          const node = nodes.find(each => each.isAnswering) ?? nodes.find(each => each.isRunning);
          if (node === undefined) return unavailable('No broker is running');
          const respond = async () => (await node[routes]())!.fetch(request, bindings);
          const responded = await node.unlessKilled(respond());
          return (
            responded?.answer ?? unavailable(`Broker ${node.id} ended during the request: send it again`)
          );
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
