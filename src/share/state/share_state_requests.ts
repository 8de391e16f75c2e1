import type { Failure } from '../../model/failure.ts';
import type { MessageInput, MessageOf } from '../../protocol/schema.ts';
import type { ShareStateApi } from '../share_states.ts';
import type { StateBatch } from './state_batches.ts';

/* The form that all requests about share partitions have, and their responses. */

/** A request's part for one partition. */
interface Question {
  readonly partition: number;
}

/** A response's part for one partition. */
interface Answer extends Question {
  readonly errorCode: number;
  readonly errorMessage: string | null;
}

/** A partition of a request, and later its result. */
export interface Task {
  readonly topicId: string;
  readonly question: Question;
  answer: Answer;
}

interface Parts<Part> {
  readonly topicId: string;
  readonly partitions: readonly Part[];
}

interface Parted {
  readonly groupId: string;
  readonly tasks: readonly Task[];
}

/** Takes a request apart. Each partition has the result `unanswered` at first. */
export function tasksOf(request: object, unanswered: Failure): Parted {
  const { groupId, topics } = request as {
    readonly groupId: string;
    readonly topics: readonly Parts<Question>[];
  };
  const tasks = topics.flatMap(({ partitions, topicId }) =>
    partitions.map(question => ({ topicId, question, answer: refusal(question, unanswered) })),
  );
  return { groupId, tasks };
}

/** The request for some of the partitions. */
export function requestFor<A extends ShareStateApi>(
  groupId: string,
  tasks: readonly Task[],
): MessageInput<A['request']> {
  return { groupId, topics: byTopic(tasks, ({ question }) => question) } as unknown as MessageInput<
    A['request']
  >;
}

export function responseOf<A extends ShareStateApi>(tasks: readonly Task[]): MessageOf<A['response']> {
  return { results: byTopic(tasks, ({ answer }) => answer) } as unknown as MessageOf<A['response']>;
}

/** Takes the results of a response over. */
export function takeAnswers<A extends ShareStateApi>(
  tasks: readonly Task[],
  response: MessageOf<A['response']>,
): void {
  const { results } = response as unknown as { readonly results: readonly Parts<Answer>[] };
  const answers = new Map<string, Answer>();
  for (const { partitions, topicId } of results) {
    for (const answer of partitions) answers.set(`${topicId}:${answer.partition}`, answer);
  }
  for (const task of tasks) {
    task.answer = answers.get(`${task.topicId}:${task.question.partition}`) ?? task.answer;
  }
}

export function refusal({ partition }: Question, { code, message }: Failure): Answer {
  return { ...NO_STATE, partition, errorCode: code, errorMessage: message };
}

/** Refuses a whole request: the responses have errors for partitions only. */
export function refuseShareStates<A extends ShareStateApi>(
  request: MessageOf<A['request']>,
  failure: Failure,
): MessageInput<A['response']> {
  return responseOf<A>(tasksOf(request, failure).tasks) as unknown as MessageInput<A['response']>;
}

/** The fields of all responses, for a partition that is refused. */
export const NO_STATE = {
  errorCode: 0,
  errorMessage: null,
  stateEpoch: 0,
  leaderEpoch: 0,
  startOffset: 0n,
  deliveryCompleteCount: -1,
  stateBatches: [] as readonly StateBatch[],
};

function byTopic<Part>(tasks: readonly Task[], pick: (task: Task) => Part): Parts<Part>[] {
  const topics = new Map<string, Part[]>();
  for (const task of tasks) {
    const picked = topics.get(task.topicId);
    if (picked === undefined) topics.set(task.topicId, [pick(task)]);
    else picked.push(pick(task));
  }
  return Array.from(topics, ([topicId, partitions]) => ({ topicId, partitions }));
}
