/* The other end of a connection: takes everything, or sends `total` bytes in writes of `chunkBytes`. */
import net from 'node:net';
import tls from 'node:tls';

const MIB = 2 ** 20;

function playPeer([role, port, chunkBytes, total]: readonly string[]): void {
  if (role === 'take') {
    const onread = { buffer: Buffer.alloc(MIB), callback: () => true };
    const socket = net.connect({ host: '127.0.0.1', port: Number(port), onread });
    socket.on('close', () => process.exit());
    return;
  }
  const chunk = Buffer.alloc(Number(chunkBytes), 'x');
  let left = Number(total);
  const place = { host: '127.0.0.1', port: Number(port) };
  const start = (): void => {
    const pump = (): void => {
      while (left > 0) {
        left -= chunk.length;
        if (!socket.write(chunk)) {
          socket.once('drain', pump);
          return;
        }
      }
      socket.end();
    };
    pump();
  };
  // The benchmark has made the certificate itself.
  const socket =
    role === 'send with TLS'
      ? tls.connect({ ...place, rejectUnauthorized: false }, start)
      : net.connect(place, start);
}

playPeer(process.argv.slice(2));
