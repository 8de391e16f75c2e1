import { type Failure, failed } from '../model/failure.ts';
import { nodeClientId } from '../model/ids.ts';
import type { Clock, Network, Random } from '../model/ports.ts';
import type { ClientSecurity } from '../model/security.ts';
import { PeerClient } from '../peers/peer_client.ts';
import type { Endpoint } from '../peers/peer_sender.ts';
import { type AnsweringProcess, askProcess } from '../peers/who_answers.ts';
import { ConnectionSecurity } from '../security/login/connection_security.ts';
import type { TokenProvider } from '../security/login/token_provider.ts';
import { formatHostPort } from '../settings/address.ts';
import type { BrokerSettings } from '../settings/broker_settings.ts';
import { imageOf } from './read_metadata.ts';
import type { MetadataCopy } from './survivor.ts';

/** Long enough for a busy node and a TLS handshake. */
const TIMEOUT_MS = 3_000;

export interface NetworkPorts {
  readonly clock: Clock;
  readonly network: Network;
  readonly random: Random;
  readonly tokens?: TokenProvider | undefined;
}

interface RunningNode {
  readonly address: string;
  readonly endpoint: Endpoint;
  readonly isController: boolean;
  /** A failure if the process does not answer; undefined if it does not identify itself. */
  readonly answer: AnsweringProcess | Failure | undefined;
}

/** Finds the processes at the addresses in a node's settings and metadata, with that node's credentials. */
export async function findRunningNodes(
  { clock, network, random, tokens }: NetworkPorts,
  settings: BrokerSettings,
  metadata: MetadataCopy | undefined,
): Promise<RunningNode[]> {
  const ask = async (endpoints: readonly Endpoint[], own: ClientSecurity, isController: boolean) => {
    const security = new ConnectionSecurity({ security: () => own, random, tokens });
    const peers = new PeerClient({ network, clock, security, clientId: nodeClientId(settings.nodeId) });
    const distinct = new Map(
      endpoints.filter(({ port }) => port > 0).map(each => [formatHostPort(each), each]),
    );
    const found = await Promise.all(
      Array.from(distinct, async ([address, endpoint]): Promise<RunningNode[]> => {
        if ((await peers.probe(endpoint, TIMEOUT_MS)) !== 'listening') return [];
        const answer = await askProcess(peers, endpoint, TIMEOUT_MS);
        // An empty machine that waits for the cluster does not answer as a broker yet.
        return failed(answer) && !isController ? [] : [{ address, endpoint, isController, answer }];
      }),
    );
    peers.close();
    return found.flat();
  };
  const voters = metadata?.voters.map(({ endpoints }) => endpoints[0]!) ?? [];
  const brokers = [...imageOf(metadata).cluster.brokers.values()].flatMap(({ listeners }) =>
    listeners.filter(({ name }) => name === settings.interBrokerListenerName),
  );
  const found = await Promise.all([
    ask(
      [...settings.quorumVoters, ...settings.quorumBootstrapServers, ...voters],
      settings.controllerSecurity,
      true,
    ),
    ask(brokers, settings.interBrokerSecurity, false),
  ]);
  return found.flat();
}
