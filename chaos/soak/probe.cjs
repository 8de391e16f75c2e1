/* The probe in each node of the soak. It answers a connection with the memory that is in use after a collection. */
const { rmSync } = require('node:fs');
const { createServer } = require('node:net');
const { getHeapSpaceStatistics, writeHeapSnapshot } = require('node:v8');

const path = process.env.SOAK_PROBE;
// The node's threads and child processes load this file too.
delete process.env.SOAK_PROBE;

/** Machine code and bytecode, of which V8 makes more for as long as it finds functions that are worth it. */
const codeBytes = () =>
  getHeapSpaceStatistics()
    .filter(space => /code|trusted/.test(space.space_name))
    .reduce((sum, space) => sum + space.space_used_size, 0);

if (path !== undefined) {
  rmSync(path, { force: true });
  const answer = socket =>
    socket
      .on('error', () => {})
      .once('data', request => {
        const { snapshotFile } = JSON.parse(request);
        if (snapshotFile !== undefined) writeHeapSnapshot(snapshotFile);
        // Buffers are counted as free only after a second collection.
        globalThis.gc();
        globalThis.gc();
        const { arrayBuffers, heapUsed, rss } = process.memoryUsage();
        socket.end(JSON.stringify({ heapUsed, code: codeBytes(), arrayBuffers, rss }));
      });
  createServer(answer).listen(path).unref();
}
