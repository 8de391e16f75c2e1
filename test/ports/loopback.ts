import type { Network } from '../../src/model/ports.ts';
import type { NetworkUnderTest } from './network_contract.ts';

const turn = (): Promise<void> => new Promise(resolve => setTimeout(resolve, 1));

/** A real network under test, with server and client on this machine. */
export function overLoopback(network: Network): NetworkUnderTest {
  return {
    server: network,
    client: network,
    host: '127.0.0.1',
    // An address from a block that is reserved for documentation.
    foreignHost: '192.0.2.1',
    run: promise => promise,
    until: async condition => {
      while (!condition()) await turn();
    },
    settle: async () => {
      for (let count = 0; count < 5; count++) await turn();
    },
  };
}
