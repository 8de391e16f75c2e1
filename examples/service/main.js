import { openBalances } from './balances.js';
import { environment } from './environment.js';
import { runService } from './service.js';

const SHUTDOWN_MS = 25_000;

const balances = openBalances(environment.databaseFile);
const stopping = new AbortController();
for (const name of ['SIGTERM', 'SIGINT']) {
  process.on(name, () => {
    stopping.abort();
    setTimeout(() => {
      console.error(`The service did not stop within ${SHUTDOWN_MS} ms`);
      process.exit(1);
    }, SHUTDOWN_MS);
  });
}

await runService({ ...environment, balances, signal: stopping.signal });
balances.database.close();
process.exit(0);
