/* Two echo servers, of which the watchdog knows the first. A message names a way to block until pipe 4 has a byte. */
import fs from 'node:fs';
import inspector from 'node:inspector';
import net from 'node:net';
import { setTimeout } from 'node:timers/promises';
import { blocking } from '../../src/io/blocked_time.ts';
import { startWatchdog } from '../../src/io/watchdog/watchdog.ts';

const timeoutMs = Number(process.argv[2]);
const echo = () =>
  new Promise(resolve => {
    const server = net.createServer(socket => socket.on('error', () => {}).pipe(socket));
    server.listen(0, '127.0.0.1', () => resolve(server.address().port));
  });
const ports = [await echo(), await echo()];
startWatchdog({
  logger: { debug: () => process.send(ports), warn: (_, fields) => process.send(fields) },
  timeoutMs,
  ports: () => [ports[0]],
  program: new URL('./watchdog_worker.mjs', import.meta.url),
});

function block() {
  process.send('blocked');
  fs.readSync(4, Buffer.alloc(1));
}

process.on('disconnect', () => process.exit());
process.on('message', async way => {
  if (way === 'inspector') {
    inspector.open(0, '127.0.0.1');
    await setTimeout(timeoutMs / 5);
  }
  if (way === 'pause') block();
  else blocking(block);
});
