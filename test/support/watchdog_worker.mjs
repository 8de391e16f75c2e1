/* The program of the watchdog's thread, from its source. */
import { register } from 'tsx/esm/api';

register();
await import('../../src/io/watchdog/watchdog_worker.ts');
