import { NodeNetwork } from '../../src/io/node_network.ts';
import type { Network } from '../../src/model/ports.ts';
import { SimulatedClock } from '../../src/simulation/simulated_clock.ts';
import { SimulatedLogger } from '../../src/simulation/simulated_logger.ts';
import { SimulatedTime } from '../../src/simulation/simulated_time.ts';
import { clientSettings, identity, inline, serverSettings } from '../io/tls/tls_files.ts';
import { overLoopback } from './loopback.ts';
import { testNetwork } from './network_contract.ts';

const ofServer = serverSettings(inline(identity('server')));
const ofClient = clientSettings();

testNetwork('the real network with TLS', () => {
  const real = new NodeNetwork(new SimulatedLogger(new SimulatedClock(new SimulatedTime())));
  const network: Network = {
    listen: (host, port, accept) => real.listen(host, port, accept, ofServer),
    connect: (host, port, timeoutMs, attach) => real.connect(host, port, timeoutMs, attach, ofClient),
    addressesOf: name => real.addressesOf(name),
  };
  return { ...overLoopback(network), hasTls: true };
});
