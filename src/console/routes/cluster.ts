import { Hono } from 'hono';
import { describeLogDirs, describeQuorum } from '../../client/admin/cluster.ts';
import { failed } from '../../model/failure.ts';
import { asNodeId } from '../../model/ids.ts';
import type { BrokerDetails, Brokers, Quorum, ReplicaMap, ReplicaMapRow } from '../api/cluster.ts';
import { brokerDetails, brokerViews, clusterView, logDirViews, quorumReplica } from '../cluster_views.ts';
import type { ConsoleServices } from '../console_services.ts';
import { needs } from '../needs.ts';
import { orRefuse, Refusal } from '../refusal.ts';
import { RequestFields } from '../request_fields.ts';
import { hasRight } from '../visitor.ts';

const MAX_MAP_ROWS = 10_000;

/** `/api/v1/cluster`, `quorum`, `brokers` and `replica-map`. */
export function clusterRoutes({ facts, node, peers }: ConsoleServices): Hono {
  return new Hono()
    .get('/api/v1/cluster', needs('viewer', 'login'), context =>
      context.json(clusterView(node, peers.addresses())),
    )
    .get('/api/v1/quorum', needs('viewer', 'DESCRIBE Cluster'), async context => context.json(await quorum()))
    .get('/api/v1/brokers', needs('viewer', 'DESCRIBE Cluster'), async context =>
      context.json(await brokers()),
    )
    .get('/api/v1/brokers/:id{[0-9]+}', needs('viewer', 'DESCRIBE Cluster'), async context =>
      context.json(await broker(Number(context.req.param('id')))),
    )
    .get('/api/v1/replica-map', needs('viewer', 'by resource'), async context => {
      const fields = RequestFields.ofQuery(context);
      return context.json(
        await replicaMap({
          topic: fields.optionalText('topic'),
          offset: fields.optionalWhole('offset', { least: 0, most: Number.MAX_SAFE_INTEGER }) ?? 0,
          limit: fields.optionalWhole('limit', { least: 1, most: MAX_MAP_ROWS }) ?? MAX_MAP_ROWS,
          isVisible: name => hasRight(context, 'DESCRIBE Topic', name),
        }),
      );
    });

  async function quorum(): Promise<Quorum> {
    const answer = orRefuse(await describeQuorum(node.client));
    const { currentVoters, highWatermark, leaderEpoch, leaderId, nodes, observers } = answer;
    const endOffset =
      currentVoters.find(({ replicaId }) => replicaId === leaderId)?.logEndOffset ?? highWatermark;
    const shown = (replica: (typeof currentVoters)[number]) => {
      const found = nodes.find(({ nodeId }) => nodeId === replica.replicaId);
      const listeners = found?.listeners.map(({ host, name, port }) => `${name}://${host}:${port}`) ?? [];
      return quorumReplica(replica, { endOffset, leaderId, listeners });
    };
    return {
      leaderId,
      leaderEpoch,
      highWatermark: String(highWatermark),
      voters: currentVoters.map(shown),
      observers: observers.map(shown),
    };
  }

  async function broker(id: number): Promise<BrokerDetails> {
    const view = brokerViews(node, peers.addresses()).find(each => each.id === id);
    if (view === undefined) {
      const ids = [...node.image.cluster.brokers.keys()].join(', ');
      throw new Refusal(
        404,
        `There is no broker ${id}. Brokers in the cluster: ${ids}`,
        'BROKER_ID_NOT_REGISTERED',
      );
    }
    const dirs = view.isFenced ? undefined : await describeLogDirs(node.client, asNodeId(id));
    return brokerDetails(node, view, dirs === undefined || failed(dirs) ? undefined : logDirViews(dirs));
  }

  async function brokers(): Promise<Brokers> {
    const { directories } = orRefuse(await facts.sizes.get());
    const views = brokerViews(node, peers.addresses());
    return { brokers: views.map(view => brokerDetails(node, view, directories.get(asNodeId(view.id)))) };
  }

  async function replicaMap(query: {
    readonly topic: string | undefined;
    readonly offset: number;
    readonly limit: number;
    readonly isVisible: (topic: string) => boolean;
  }): Promise<ReplicaMap> {
    const { image } = node;
    const chosen = query.topic === undefined ? [...image.topics.all()] : [await node.topic(query.topic)];
    const topics = chosen.filter(({ name }) => query.isVisible(name));
    topics.sort((left, right) => (left.name < right.name ? -1 : 1));
    const total = topics.reduce((sum, { partitions }) => sum + partitions.length, 0);
    const rows: ReplicaMapRow[] = [];
    let at = 0;
    for (const { name, partitions } of topics) {
      if (rows.length >= query.limit) break;
      for (const [partition, { isr, leader, replicas }] of partitions.entries()) {
        if (at >= query.offset && rows.length < query.limit)
          rows.push({ topic: name, partition, leader, replicas, isr });
        at++;
      }
    }
    const brokers = [...image.cluster.brokers.keys()].sort((left, right) => left - right);
    return { brokers, total, offset: query.offset, partitions: rows };
  }
}
