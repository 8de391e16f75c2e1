/* Decides whose fault an outcome is, by running its day again: here, on Apache Kafka, and on the last release. */
import { explain } from './client_faults.ts';
import { isLoss, type Outcome, titleOf } from './outcome.ts';
import { type Day, isOwn } from './plan.ts';

/** Outcomes depend on races, so a build has this many runs to show an outcome. */
const ATTEMPTS = 2;

export interface Runner {
  readonly name: string;
  readonly isKafka: boolean;
  run(day: Day): Promise<readonly Outcome[]>;
}

export interface Ruling {
  readonly outcome: Outcome;
  readonly isFailure: boolean;
  readonly reason: string;
}

const onePerTitle = (outcomes: readonly Outcome[]): Outcome[] =>
  outcomes.filter((each, at) => outcomes.findIndex(other => titleOf(other) === titleOf(each)) === at);

const isUnexplained = (outcome: Outcome): boolean => explain(outcome) === undefined;

/** Runs the day with the services of the wanted outcomes. @returns the unexplained outcomes of all attempts */
async function lookFor(wanted: readonly Outcome[], day: Day, runner: Runner): Promise<Outcome[]> {
  const found: Outcome[] = [];
  for (let attempt = 0; attempt < ATTEMPTS; attempt++) {
    const open = wanted.filter(each => !isAmong(found, each));
    if (open.length === 0) break;
    const services = day.services.filter(({ name }) => open.some(({ service }) => service.name === name));
    found.push(...(await runner.run({ ...day, services })).filter(isUnexplained));
  }
  return found;
}

const isAmong = (outcomes: readonly Outcome[], outcome: Outcome): boolean =>
  outcomes.some(each => titleOf(each) === titleOf(outcome));

/** @param peers without any, each outcome fails that the list of the clients' faults does not explain */
export async function judgeDay(
  day: Day,
  { here, peers }: { readonly here: Runner; readonly peers: readonly Runner[] },
): Promise<Ruling[]> {
  const outcomes = await here.run(day);
  const rulings = onePerTitle(outcomes.filter(each => !isUnexplained(each))).map(
    (outcome): Ruling => ({ outcome, isFailure: false, reason: `known: ${explain(outcome)!.name}` }),
  );
  const open = onePerTitle(outcomes.filter(isUnexplained));
  if (peers.length === 0)
    return [...rulings, ...open.map(outcome => ({ outcome, isFailure: true, reason: 'unexplained' }))];

  const again = await lookFor(open, day, here);
  const recurring = open.filter(each => isAmong(again, each));
  const spared = new Map<Outcome, string[]>(recurring.map(each => [each, []]));
  for (const peer of peers) {
    const wanted = recurring.filter(({ occasion }) => !(peer.isKafka && isOwn(occasion)));
    const found = await lookFor(wanted, day, peer);
    for (const each of wanted) if (!isAmong(found, each)) spared.get(each)!.push(peer.name);
  }
  for (const outcome of onePerTitle([...open, ...again.filter(isLoss)]))
    rulings.push(rule(outcome, spared.get(outcome)));
  return rulings;
}

/** @param spared the peers without this outcome; undefined if it has not recurred */
function rule(outcome: Outcome, spared: readonly string[] | undefined): Ruling {
  if (spared !== undefined && spared.length > 0)
    return { outcome, isFailure: true, reason: `ours: it recurs here, and not on ${spared.join(' or ')}` };
  const reason = spared === undefined ? 'it did not recur' : 'the peers have it too';
  if (isLoss(outcome))
    return { outcome, isFailure: true, reason: `a loss that must be traced, although ${reason}` };
  if (spared !== undefined && isOwn(outcome.occasion))
    return { outcome, isFailure: true, reason: 'it recurs with a feature that Kafka lacks' };
  return { outcome, isFailure: false, reason };
}
