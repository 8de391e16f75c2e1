import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ClosingLog } from '../../src/broker/connections/closing_log.ts';
import { MAX_CLOSING_LINES } from '../../src/model/limits.ts';
import { SimulatedClock } from '../../src/simulation/simulated_clock.ts';
import { SimulatedLogger } from '../../src/simulation/simulated_logger.ts';
import { SimulatedTime } from '../../src/simulation/simulated_time.ts';

test('each reason for closing connections is logged once a minute for an address', async () => {
  const time = new SimulatedTime();
  const clock = new SimulatedClock(time);
  const logger = new SimulatedLogger(clock);
  const log = new ClosingLog(clock, logger);
  const closed = (host: string, reason: string) =>
    log.closed({ listener: 'PLAINTEXT', host, reason }, { remote: `${host}:1` });

  for (let count = 0; count < 5; count++) closed('a', 'HTTP');
  closed('a', 'too large');
  closed('b', 'HTTP');
  assert.deepEqual(
    logger.lines.map(({ level, fields }) => [level, fields['host'], fields['reason'], fields['listener']]),
    [
      ['warn', 'a', 'HTTP', 'PLAINTEXT'],
      ['warn', 'a', 'too large', 'PLAINTEXT'],
      ['warn', 'b', 'HTTP', 'PLAINTEXT'],
    ],
  );
  await time.advance(60_000);
  assert.deepEqual(logger.lines[3]?.fields, { connections: 4 });

  for (let host = 0; host < 1_000; host++) closed(String(host), 'HTTP');
  assert.equal(logger.lines.length, 4 + MAX_CLOSING_LINES);
  log.stop();
  assert.deepEqual(logger.lines.at(-1)?.fields, { connections: 1_000 - MAX_CLOSING_LINES });
  assert.equal(time.pendingCount, 0);
});
