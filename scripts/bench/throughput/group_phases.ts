import { setTimeout as sleep } from 'node:timers/promises';
import {
  alterConfig,
  clientPorts,
  createClient,
  createTopic,
  untilLeadersAnswer,
} from '../../../harness/own_client.ts';
import { ClusterClient } from '../../../src/client/cluster_client.ts';
import { GroupConsumer } from '../../../src/client/group/group_consumer.ts';
import { FindCoordinator } from '../../../src/messages/10_find_coordinator.ts';
import { Errors } from '../../../src/model/error_codes.ts';
import type { PeerClient } from '../../../src/peers/peer_client.ts';
import type { Endpoint } from '../../../src/peers/peer_sender.ts';
import { ConfigResourceType } from '../../../src/settings/config_resource.ts';
import type { BenchCluster } from '../clusters/bench_cluster.ts';
import { OwnLoad, okay } from '../clusters/own_load.ts';
import { HeartbeatMember } from './heartbeat_member.ts';
import type { Phase } from './phases.ts';

/* Consumer groups (KIP-848): how soon partitions reach other members, and what members cost that only wait. */

const PARTITIONS = 6;
const TIMES = 5;
const RECORDS = 1_000;
const POLL_MS = 2;
const TIMEOUT_MS = 30_000;
const SESSION_MS = 6_000;

const WAITING = { groups: 1_000, membersOfEach: 3, connections: 20, settleMs: 20_000, seconds: 20 };

/** Groups may have sessions that end soon enough to wait for. */
export const GROUP_NODE_SETTINGS = ['group.consumer.min.session.timeout.ms=1000'];

export function makeGroupPhases(): Phase[] {
  return [firstRecord, handover('leaves'), handover('dies'), waitingMembers];
}

async function makeTopic({ bootstrap, replicationFactor }: BenchCluster, name: string): Promise<void> {
  await createTopic(bootstrap, name, { partitions: PARTITIONS, replicationFactor });
  await untilLeadersAnswer();
}

const firstRecord: Phase = {
  name: 'first record',
  async run({ bootstrap, topic }, cluster, note) {
    const name = `${topic}-first`;
    await makeTopic(cluster, name);
    await new OwnLoad().produce(
      { bootstrap, topic: name },
      { acks: 'all', records: RECORDS, recordBytes: 100 },
    );
    // The first group makes the coordinators' topic and compiles the code, so it is not measured.
    for (let time = 0; time <= TIMES; time++) {
      const tookMs = await untilFirstRecord(cluster, name, `${name}-${time}`);
      if (time > 0) note({ what: 'a new consumer group: its first record after', unit: 'ms' }, tookMs);
    }
  },
};

async function untilFirstRecord(cluster: BenchCluster, topic: string, groupId: string): Promise<number> {
  const client = new ClusterClient({
    ports: clientPorts(),
    bootstrapServers: cluster.bootstrap,
    clientId: 'bench',
  });
  const consumer = new GroupConsumer(client, {
    groupId,
    topics: [topic],
    protocol: 'consumer',
    consumer: { offsetReset: 'earliest' },
  });
  const startedMs = performance.now();
  for (;;) {
    const records = okay(await consumer.poll({ timeoutMs: TIMEOUT_MS, maxRecords: 1 }));
    if (records.length === 0) continue;
    const tookMs = performance.now() - startedMs;
    await consumer.close();
    client.close();
    return tookMs;
  }
}

/** One of two members ends. Measured is the time until the other has its partitions too. */
function handover(how: 'leaves' | 'dies'): Phase {
  const what =
    how === 'leaves'
      ? 'a member leaves: another has its partitions after'
      : "a member's session ends: another has its partitions after";
  return {
    name: `a member ${how}`,
    async run({ topic }, cluster, note) {
      const name = `${topic}-${how}`;
      await makeTopic(cluster, name);
      const group = { type: ConfigResourceType.GROUP, name };
      await alterConfig(cluster.bootstrap[0]!, group, { 'consumer.session.timeout.ms': String(SESSION_MS) });
      const client = createClient();
      const coordinator = await coordinatorOf(client, cluster, name);
      const member = (memberId: string) =>
        new HeartbeatMember({ client, coordinator, groupId: name, memberId, topic: name });
      const heir = member('heir');
      const runs = [heir.run()];
      for (let time = 0; time < TIMES; time++) {
        const other = member(`other-${time}`);
        runs.push(other.run());
        await during(
          runs,
          until(() => heir.partitionCount === PARTITIONS / 2 && other.partitionCount === PARTITIONS / 2),
        );
        // Some time between two heartbeats, as in life.
        await sleep(Math.random() * 5_000);
        let endedMs = performance.now();
        if (how === 'leaves') await other.leave();
        else {
          other.vanish();
          endedMs = other.heardMs + SESSION_MS;
        }
        await during(
          runs,
          until(() => heir.partitionCount === PARTITIONS),
        );
        note({ what, unit: 'ms' }, performance.now() - endedMs);
      }
      await heir.leave();
      await Promise.all(runs);
      client.close();
    },
  };
}

const waitingMembers: Phase = {
  name: 'waiting members',
  async run({ topic }, cluster, note) {
    const name = `${topic}-waiting`;
    await makeTopic(cluster, name);
    const clients = Array.from({ length: WAITING.connections }, () => createClient());
    const members: HeartbeatMember[] = [];
    for (let group = 0; group < WAITING.groups; group++) {
      const groupId = `${name}-${group}`;
      const client = clients[group % clients.length]!;
      const coordinator = await coordinatorOf(client, cluster, groupId);
      for (let at = 0; at < WAITING.membersOfEach; at++) {
        members.push(new HeartbeatMember({ client, coordinator, groupId, memberId: `m${at}`, topic: name }));
      }
    }
    const runs = members.map(member => member.run());
    await during(runs, sleep(WAITING.settleMs));
    const before = cluster.cost();
    await during(runs, sleep(WAITING.seconds * 1e3));
    const used = cluster.cost().cpuSeconds - before.cpuSeconds;
    const what = `${WAITING.groups} groups of ${WAITING.membersOfEach} members that only send heartbeats`;
    note({ what: `${what}: brokers' CPU`, unit: '% of a core' }, (100 * used) / WAITING.seconds);
    for (const member of members) member.vanish();
    await Promise.all(runs);
    for (const client of clients) client.close();
  },
};

/** Waits, unless a member fails meanwhile: the bench must end its nodes then. */
async function during(runs: readonly Promise<void>[], wait: Promise<void>): Promise<void> {
  await Promise.race([wait, Promise.all(runs).then(() => wait)]);
}

async function until(condition: () => boolean): Promise<void> {
  while (!condition()) await sleep(POLL_MS);
}

async function coordinatorOf(
  client: PeerClient,
  { bootstrap }: BenchCluster,
  group: string,
): Promise<Endpoint> {
  for (;;) {
    const request = { key: '', keyType: 0, coordinatorKeys: [group] };
    const options = { timeoutMs: TIMEOUT_MS, minVersion: 4 };
    const response = okay(await client.send(bootstrap[0]!, FindCoordinator, request, options));
    const [found] = response.coordinators;
    if (found?.errorCode === Errors.NONE) return { host: found.host, port: found.port };
    await sleep(50);
  }
}
