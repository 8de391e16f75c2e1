import type { ClusterClient } from '../../client/cluster_client.ts';
import type { FetchedAnswer } from '../../client/consumer/fetch_request.ts';
import { Fetch } from '../../messages/01_fetch.ts';
import { ListOffsets } from '../../messages/02_list_offsets.ts';
import { type ErrorCode, Errors, errorText } from '../../model/error_codes.ts';
import { Failure, failed } from '../../model/failure.ts';
import type { Endpoint } from '../../peers/peer_sender.ts';
import { PARTITION, type SampleCluster } from './sample_cluster.ts';

const TIMEOUT_MS = 4_000;
const READ_UNCOMMITTED = 0;
const READ_COMMITTED = 1;
/** The last version of Fetch that names topics. */
const LAST_FETCH_BY_NAME = 12;

interface Read {
  readonly offset: bigint;
  readonly maxBytes: number;
}

/** By topic. */
type Send<Question, Answer> = (
  leader: Endpoint,
  questions: ReadonlyMap<string, Question>,
) => Promise<ReadonlyMap<string, Answer> | Failure>;

/** Collects the questions of one instant, at most one for each topic, and sends one request to each leader. */
class Collector<Question, Answer extends { readonly errorCode: number }> {
  readonly #cluster: SampleCluster;
  readonly #send: Send<Question, Answer>;
  readonly #waiting = new Map<
    number,
    { questions: Map<string, Question>; answers: ReturnType<Send<Question, Answer>> }
  >();

  constructor(cluster: SampleCluster, send: Send<Question, Answer>) {
    this.#cluster = cluster;
    this.#send = send;
  }

  async ask(topic: string, question: Question): Promise<Answer | Failure> {
    const { machine, world } = this.#cluster;
    const leader = this.#cluster.stateOf(topic)?.leader ?? -1;
    const endpoint = world.bootstrapServers[world.brokers.findIndex(({ id }) => id === leader)];
    if (endpoint === undefined) return new Failure(Errors.LEADER_NOT_AVAILABLE, 'there is no leader');
    let request = this.#waiting.get(leader);
    if (request === undefined) {
      const questions = new Map<string, Question>();
      const answers = new Promise<void>(resolve => machine.clock.startTimer(0, resolve)).then(() => {
        this.#waiting.delete(leader);
        return this.#send(endpoint, questions);
      });
      request = { questions, answers };
      this.#waiting.set(leader, request);
    }
    request.questions.set(topic, question);
    const answers = await request.answers;
    if (failed(answers)) return answers;
    const answer = answers.get(topic);
    const code = (answer?.errorCode ?? Errors.UNKNOWN_SERVER_ERROR) as ErrorCode;
    return code === Errors.NONE ? answer! : new Failure(code, `${endpoint.host} answers ${errorText(code)}`);
  }
}

/** Single attempts of a consumer's requests. They go to the leader that the newest metadata names. */
export class LeaderRequests {
  /** Reads with `read_committed`. */
  readonly fetches: Collector<Read, FetchedAnswer>;
  /** Finds offsets by timestamps. */
  readonly lookups: Collector<bigint, { readonly errorCode: number; readonly offset: bigint }>;

  constructor(cluster: SampleCluster, client: ClusterClient) {
    const lane = client.openLane();
    this.fetches = new Collector(cluster, async (leader, reads) => {
      const topics = Array.from(reads, ([topic, { offset, maxBytes }]) => ({
        topic,
        partitions: [{ partition: PARTITION, fetchOffset: offset, partitionMaxBytes: maxBytes }],
      }));
      const request = {
        maxWaitMs: 0,
        minBytes: 0,
        isolationLevel: READ_COMMITTED,
        topics,
        forgottenTopicsData: [],
      };
      const response = await lane.send(leader, Fetch, request, {
        timeoutMs: TIMEOUT_MS,
        maxVersion: LAST_FETCH_BY_NAME,
      });
      return failed(response)
        ? response
        : new Map(response.responses.map(each => [each.topic, each.partitions[0]!]));
    });
    this.lookups = new Collector(cluster, async (leader, timestamps) => {
      const topics = Array.from(timestamps, ([name, timestamp]) => ({
        name,
        partitions: [{ partitionIndex: PARTITION, timestamp }],
      }));
      const request = { replicaId: -1, isolationLevel: READ_UNCOMMITTED, topics, timeoutMs: TIMEOUT_MS };
      const response = await client.requestOnce(leader, ListOffsets, request, TIMEOUT_MS);
      return failed(response)
        ? response
        : new Map(response.topics.map(each => [each.name, each.partitions[0]!]));
    });
  }
}
