import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ClientConnection } from '../../src/broker/client_connection.ts';
import { ListenerTraffic } from '../../src/broker/listener_traffic.ts';
import { RequestMemory } from '../../src/broker/request_memory.ts';
import type { ClientInfo } from '../../src/handlers/request_context.ts';
import { GATHER_MS, Gathering } from '../../src/log/gathering.ts';
import { NO_PRODUCER_ID } from '../../src/model/ids.ts';
import type { Connection } from '../../src/model/ports.ts';
import { SeededRandom } from '../../src/simulation/seeded_random.ts';
import { SimulatedClock } from '../../src/simulation/simulated_clock.ts';
import { SimulatedLogger } from '../../src/simulation/simulated_logger.ts';
import { SimulatedNetwork } from '../../src/simulation/simulated_network.ts';
import { SimulatedSocket } from '../../src/simulation/simulated_socket.ts';
import { SimulatedTime } from '../../src/simulation/simulated_time.ts';

const REQUESTS = 2_000;
const NETWORK_MS = 10;

/** A leader that takes each request for a batch, and answers with its first byte when the batch is gathered. */
function serve(connection: Connection, clock: SimulatedClock): ClientConnection {
  const gathering = new Gathering(clock, { isScarce: () => true });
  const run = async (frame: Buffer) => {
    await gathering.appended({
      maxTimestamp: 0n,
      producerId: NO_PRODUCER_ID,
      recordCount: 1,
      sizeBytes: frame.length,
    });
    return { frame: { chunks: [frame.subarray(0, 1)], sizeBytes: 1 }, muteMs: 0 };
  };
  return new ClientConnection(connection, {
    client: {} as ClientInfo,
    limits: { minBytes: 1, maxBytes: 1e6 },
    clock,
    logger: new SimulatedLogger(clock),
    memory: new RequestMemory(1e9),
    loop: { begun() {}, ended() {} },
    gathering,
    traffic: new ListenerTraffic('TEST'),
    maxIdleMs: -1,
    isHeld: false,
    accept: frame => ({ description: {}, isPipelined: true, done() {}, run: () => run(frame) }),
    introduced() {},
    rejected: assert.fail,
    onClosed() {},
  });
}

for (const seed of [1, 2, 3]) {
  test(`a producer that pauses at random gets its responses in order, after one wait at most: seed ${seed}`, async context => {
    const hold = context.mock.method(SimulatedSocket.prototype, 'hold');
    const time = new SimulatedTime();
    const clock = new SimulatedClock(time);
    const random = new SeededRandom(seed);
    const network = new SimulatedNetwork({ time, random });
    const listening = network
      .host('leader')
      .open(clock)
      .listen('leader', 0, each => serve(each, clock));
    const { port } = await time.run(listening);
    const sentMs: number[] = [];
    const tookMs: number[] = [];
    const data = (chunk: Buffer) => {
      for (const byte of chunk) {
        assert.equal(byte, tookMs.length % 256);
        tookMs.push(time.nowMs - sentMs[tookMs.length]!);
      }
    };
    const handler = { data, drained() {}, closed() {} };
    const producer = await time.run(
      network
        .host('producer')
        .open(clock)
        .connect('leader', port, 1_000, () => handler),
    );

    for (let index = 0; index < REQUESTS; index++) {
      const frame = Buffer.alloc(5 + Math.floor(random.fraction() * 30_000), index % 256);
      frame.writeInt32BE(frame.length - 4);
      sentMs.push(time.nowMs);
      producer.write([frame]);
      await time.advance(random.fraction() * (random.fraction() < 0.01 ? 1_000 : 6));
    }
    await time.advance(1_000);

    assert.equal(tookMs.length, REQUESTS);
    assert.ok(Math.max(...tookMs) <= GATHER_MS + NETWORK_MS, `${Math.max(...tookMs)} ms`);
    assert.ok(hold.mock.callCount() > 100, `${hold.mock.callCount()} holds`);
  });
}
