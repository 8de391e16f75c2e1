import assert from 'node:assert/strict';
import { once } from 'node:events';
import net from 'node:net';
import { test } from 'node:test';
import { NodeNetwork } from '../../src/io/node_network.ts';
import { BufferPool, MIN_POOLED_BYTES } from '../../src/model/buffer_pool.ts';
import { failed } from '../../src/model/failure.ts';
import { FrameAssembler } from '../../src/protocol/frame_assembler.ts';
import { SeededRandom } from '../../src/simulation/seeded_random.ts';
import { SimulatedClock } from '../../src/simulation/simulated_clock.ts';
import { SimulatedLogger } from '../../src/simulation/simulated_logger.ts';
import { SimulatedTime } from '../../src/simulation/simulated_time.ts';
import fc from '../support/properties.ts';

const CONTENT = new SeededRandom(1).bytes(3_000_000);

/** Receives frames as a follower does, and gives the memory of each back at once. */
class Receiver {
  readonly #pool = new BufferPool();
  readonly #assembler = new FrameAssembler({ minBytes: 1, maxBytes: CONTENT.length }, this.#pool);
  readonly #frames: Buffer[] = [];
  bytesInPlace = 0;

  room(): Buffer | undefined {
    return this.#assembler.room();
  }

  data(chunk: Buffer): void {
    if (this.#pool.owns(chunk)) this.bytesInPlace += chunk.length;
    this.#assembler.add(chunk);
    for (let frame = this.#assembler.next(); frame !== undefined; frame = this.#assembler.next()) {
      assert.ok(!failed(frame));
      this.#frames.push(Buffer.from(frame));
      this.#pool.give(frame.fill(0));
    }
  }

  hasReceived(stream: Buffer): boolean {
    return joined(this.#frames).equals(stream);
  }
}

function joined(frames: readonly Uint8Array[]): Buffer {
  return Buffer.concat(
    frames.flatMap(frame => {
      const size = Buffer.alloc(4);
      size.writeInt32BE(frame.length);
      return [size, frame];
    }),
  );
}

const streamOf = (sizes: readonly number[]) =>
  joined(sizes.map((size, at) => CONTENT.subarray(at, at + size)));

test('frames stay whole, whichever chunks are read into the room', () => {
  const size = fc.oneof(
    fc.integer({ min: 1, max: 300_000 }),
    fc.integer({ min: MIN_POOLED_BYTES - 5, max: MIN_POOLED_BYTES + 5 }),
  );
  const read = fc.record({ bytes: fc.integer({ min: 1_000, max: 400_000 }), usesRoom: fc.boolean() });
  fc.assert(
    fc.property(fc.array(size), fc.array(read, { minLength: 1 }), (sizes, reads) => {
      const stream = streamOf(sizes);
      const receiver = new Receiver();
      const shared = Buffer.alloc(100_000);
      for (let at = 0, turn = 0; at < stream.length; turn++) {
        const { bytes, usesRoom } = reads[turn % reads.length]!;
        const into = (usesRoom ? receiver.room() : undefined) ?? shared;
        const count = stream.copy(into, 0, at, at + bytes);
        at += count;
        receiver.data(into.subarray(0, count));
      }
      return receiver.hasReceived(stream);
    }),
  );
});

test('a socket reads most of large frames straight into the pool', {
  skip: process.platform === 'win32' && 'each read has its own buffer',
}, async context => {
  const stream = streamOf([2_000_000, 10, 2_900_000, MIN_POOLED_BYTES, 30_000, 1_000_000, 1]);
  const server = net.createServer(socket => socket.end(stream));
  context.after(() => server.close());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const network = new NodeNetwork(new SimulatedLogger(new SimulatedClock(new SimulatedTime())));
  const receiver = new Receiver();
  await new Promise((closed, reject) => {
    const handler = { data: receiver.data.bind(receiver), room: () => receiver.room(), drained() {}, closed };
    network
      .connect('127.0.0.1', (server.address() as net.AddressInfo).port, 30_000, () => handler)
      .catch(reject);
  });
  assert.ok(receiver.hasReceived(stream));
  assert.ok(receiver.bytesInPlace > 0.8 * stream.length, `only ${receiver.bytesInPlace} bytes`);
});
