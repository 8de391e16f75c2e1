/* tls_crowd.ts PORT COUNT: opens the connections, begins TLS on all at once, and prints the number of completed handshakes. */
import { once } from 'node:events';
import net from 'node:net';
import tls from 'node:tls';
import { HOST } from '../../harness/place.ts';

const [port, count] = process.argv.slice(2).map(Number) as [number, number];
const sockets: net.Socket[] = [];
while (sockets.length < count) {
  sockets.push(net.connect(port, HOST).on('error', () => {}));
  await once(sockets.at(-1)!, 'connect');
}
const secureContext = tls.createSecureContext();
const handshakes = await Promise.allSettled(
  sockets.map(socket => {
    const secure = tls.connect({ socket, secureContext, rejectUnauthorized: false }).on('error', () => {});
    return once(secure, 'secureConnect', { signal: AbortSignal.timeout(60_000) });
  }),
);
for (const socket of sockets) socket.destroy();
console.log(handshakes.filter(({ status }) => status === 'fulfilled').length);
