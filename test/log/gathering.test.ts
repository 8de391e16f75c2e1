import assert from 'node:assert/strict';
import { test } from 'node:test';
import { GATHER_MS, Gathering } from '../../src/log/gathering.ts';
import { type ProducedBatch, ProducerPace } from '../../src/log/producer_pace.ts';
import { asProducerId, NO_PRODUCER_ID } from '../../src/model/ids.ts';
import { wait } from '../../src/model/wait.ts';
import { SimulatedClock } from '../../src/simulation/simulated_clock.ts';
import { SimulatedTime } from '../../src/simulation/simulated_time.ts';
import { FakeInflow } from '../support/fake_inflow.ts';

const MAX_IN_FLIGHT = 5;
const BATCHES_IN_REQUEST = 6;
const SYNC_MS = 1;

/** A leader that gathers, and a producer that sends as Java's does. */
class Stream {
  readonly time = new SimulatedTime();
  readonly clock = new SimulatedClock(this.time);
  isScarce = true;
  readonly gathering = new Gathering(this.clock, { isScarce: () => this.isScarce });
  readonly #unsent: ProducedBatch[] = [];
  #inFlight = 0;
  #syncs = new Set<unknown>();
  #acknowledged = 0;

  /** A batch whose last record is made now, by a clock that is `aheadMs` ahead. */
  batch({ aheadMs = 0, ...fields }: BatchOptions = {}): ProducedBatch {
    const maxTimestamp = BigInt(Math.floor(this.clock.nowMs() + aheadMs));
    return { maxTimestamp, producerId: asProducerId(7n), recordCount: 16, sizeBytes: 16_000, ...fields };
  }

  /** Makes batches at a fixed rate, whether or not the earlier ones are acknowledged. */
  async produce(forMs: number, everyMs: number, options?: BatchOptions) {
    this.#syncs = new Set();
    this.#acknowledged = 0;
    for (let ms = 0; ms < forMs; ms += everyMs) {
      this.#unsent.push(this.batch(options));
      this.#send();
      await this.time.advance(everyMs);
    }
    return { batchesPerSync: this.#acknowledged / this.#syncs.size, lagMs: this.#unsent.length * everyMs };
  }

  #send(): void {
    while (this.#inFlight < MAX_IN_FLIGHT && this.#unsent.length > 0)
      void this.#request(this.#unsent.splice(0, BATCHES_IN_REQUEST));
  }

  async #request(batches: readonly ProducedBatch[]): Promise<void> {
    this.#inFlight++;
    const gathered = batches.map(batch => this.gathering.appended(batch)).at(-1);
    await gathered;
    this.#syncs.add(gathered ?? batches);
    await wait(this.clock, SYNC_MS);
    this.#acknowledged += batches.length;
    this.#inFlight--;
    this.#send();
  }
}

type BatchOptions = Partial<ProducedBatch> & { readonly aheadMs?: number };

async function settled(everyMs: number, options?: BatchOptions) {
  const stream = new Stream();
  await stream.produce(5_000, everyMs, options);
  return { stream, ...(await stream.produce(5_000, everyMs, options)) };
}

test('the waits stay long for a producer that fills its next batches meanwhile', async () => {
  const { batchesPerSync, lagMs } = await settled(2);
  assert.ok(batchesPerSync > 18, `${batchesPerSync} batches for each sync`);
  assert.ok(lagMs <= GATHER_MS, `${lagMs} ms behind`);
});

for (const [kind, options] of Object.entries<BatchOptions>({
  'without an id': { producerId: NO_PRODUCER_ID },
  'of small records': { recordCount: 160 },
  'of past events': { aheadMs: -60_000 },
  'whose clock is far ahead': { aheadMs: 60_000 },
})) {
  test(`the timestamps of a producer ${kind} do not make the waits longer`, async () => {
    const { batchesPerSync } = await settled(2, options);
    assert.ok(batchesPerSync < 8, `${batchesPerSync} batches for each sync`);
  });
}

test('a producer keeps its rate if it makes more during a wait than its requests hold', async () => {
  const { lagMs } = await settled(0.25);
  assert.ok(lagMs < 3 * GATHER_MS, `${lagMs} ms behind`);
});

for (const clocks of [[0], [-15], [15], [0, -15], [-15, 0]]) {
  test(`producers that wait for each acknowledgement are seldom held up, with clocks ${clocks} ms ahead`, async () => {
    const stream = new Stream();
    let heldUp = 0;
    for (let round = 0; round < 800; round++) {
      const startedMs = stream.time.nowMs;
      const waits = clocks.map((aheadMs, id) =>
        stream.gathering.appended(stream.batch({ aheadMs, producerId: asProducerId(BigInt(id)) })),
      );
      await stream.time.run(Promise.all(waits));
      if (stream.time.nowMs > startedMs) heldUp++;
      await stream.time.advance(0.3);
    }
    assert.ok(heldUp > 0 && heldUp <= 800 / 19, `${heldUp} times`);
  });
}

test('the waits go on for a second after CPUs were scarce, but not for a producer that is behind', async () => {
  const { stream } = await settled(2);
  stream.isScarce = false;
  assert.ok((await stream.produce(900, 2)).batchesPerSync > 18);
  const late = stream.batch({ aheadMs: -3 * GATHER_MS, producerId: asProducerId(8n) });
  assert.equal(stream.gathering.appended(late), undefined);
  await stream.produce(200, 2);
  assert.equal((await stream.produce(200, 2)).batchesPerSync, 1);
});

test('a small batch waits only with the large ones of its producer', async () => {
  const stream = new Stream();
  const small = { sizeBytes: 1_000, recordCount: 1 };
  const gathered = stream.gathering.appended(stream.batch());
  assert.ok(gathered !== undefined);
  assert.equal(stream.gathering.appended(stream.batch(small)), gathered);
  assert.equal(
    stream.gathering.appended(stream.batch({ ...small, producerId: asProducerId(8n) })),
    undefined,
  );
  await stream.time.run(gathered);
  assert.equal(stream.gathering.appended(stream.batch(small)), undefined);
});

test('the waits grow more slowly for a producer that is behind', async () => {
  const batchesPerSync = async (aheadMs: number) =>
    (await new Stream().produce(3_000, 9, { aheadMs })).batchesPerSync;
  const [behind, inTime] = [await batchesPerSync(-3 * GATHER_MS), await batchesPerSync(0)];
  assert.ok(behind < 0.85 * inTime, `${behind} and ${inTime} batches for each sync`);
});

test('a record made just after a pause does not count as work in it, although its timestamp is rounded down', () => {
  const stream = new Stream();
  const pace = new ProducerPace();
  pace.appended(stream.batch());
  pace.paused(30.5);
  pace.appended(stream.batch({ aheadMs: 30.9 }));
  assert.equal(pace.idleMs, 30.5);
  pace.appended(stream.batch({ aheadMs: 20 }));
  assert.equal(pace.idleMs, 10.5);
});

/** A stream with a target of many batches, whose requests come on one connection and have one batch each. */
async function connected(options?: BatchOptions) {
  const { stream } = await settled(2);
  const { gathering, time } = stream;
  await time.advance(4 * GATHER_MS);
  const inflow = new FakeInflow();
  const send = (on = inflow) => {
    const batch = stream.batch(options);
    const gathered = gathering.appended(batch);
    gathering.received(on, { addedBytes: batch.sizeBytes, begunBytes: 0, requestBytes: batch.sizeBytes });
    return gathered;
  };
  /** Sends requests until the wait ends. @returns their number */
  const fill = async () => {
    for (let count = 1; ; count++) {
      void send();
      await time.advance(0);
      if (gathering.bytes === 0) return count;
    }
  };
  for (let count = 0; count < 3; count++) await fill();
  return { fill, gathering, inflow, send, stream, time };
}

test('a connection that brings all records is held back for the bytes that the wait lacks', async () => {
  const { fill, inflow, send } = await connected();
  void send();
  const { heldBytes } = inflow;
  assert.equal(await fill(), Math.ceil(heldBytes / 16_000));
  assert.equal(inflow.heldBytes, 0);
});

test('no connection is held back while another one brings records, or while CPUs are free', async () => {
  const { fill, inflow, send, stream } = await connected();
  stream.isScarce = false;
  void send();
  assert.equal(inflow.heldBytes, 0);
  stream.isScarce = true;
  void send();
  assert.notEqual(inflow.heldBytes, 0);
  const other = new FakeInflow();
  void send(other);
  assert.deepEqual([inflow.heldBytes, other.heldBytes], [0, 0]);
  await fill();
  void send();
  assert.equal(inflow.heldBytes, 0);
});

test('records that were held back until the end of a wait belong to that wait', async () => {
  const { gathering, inflow, send, time } = await connected();
  const first = send();
  await time.advance(GATHER_MS);
  assert.equal(inflow.heldBytes, 0);
  assert.equal(send(), first);
  assert.equal(inflow.heldBytes, 0);
  await time.advance(1);
  assert.equal(gathering.bytes, 0);
});

test('a closed connection is not used again, even if it closes while its held records are read', async () => {
  const { gathering, inflow, send, time } = await connected();
  void send();
  gathering.forget(new FakeInflow());
  await time.advance(GATHER_MS);
  assert.equal(inflow.heldBytes, 0);
  gathering.forget(inflow);
  inflow.release = () => assert.fail('released');
  inflow.silentMs = () => assert.fail('asked');
  await time.advance(1);
  assert.equal(gathering.bytes, 0);
  await time.run(send(new FakeInflow())!);
});

test('the target falls by the time since held records arrived, not since they were read', async () => {
  const batchesAfter = async (silentMs: number) => {
    const { fill, inflow, send, time } = await connected({ producerId: NO_PRODUCER_ID });
    inflow.silentMs = () => silentMs;
    void send();
    await time.advance(GATHER_MS);
    void send();
    await time.advance(1);
    return fill();
  };
  assert.ok((await batchesAfter(GATHER_MS)) < 0.8 * (await batchesAfter(0)));
});

test('a wait ends with the fifth request of a producer that is behind', async () => {
  const { fill } = await connected({ aheadMs: -500, producerId: asProducerId(8n) });
  for (let count = 0; count < 50; count++) assert.equal(await fill(), MAX_IN_FLIGHT);
});

test('the requests of an earlier connection do not limit the waits for records that come with TLS', async () => {
  const { gathering, stream, time } = await connected();
  for (let count = 0; count < 200; count++) {
    void gathering.appended(stream.batch({ aheadMs: -500, producerId: asProducerId(8n) }));
    await time.advance(0);
    if (count > 100 && gathering.bytes > 2 * MAX_IN_FLIGHT * 16_000) return;
  }
  assert.fail('no wait had more than ten batches');
});
