import assert from 'node:assert/strict';
import fs from 'node:fs';
import { test } from 'node:test';
import { API_TABLE } from '../../../src/node/features/all_features.ts';
import { ALLOW_ALL, type Authorizer, type Requester } from '../../../src/security/authorizer.ts';
import { CLUSTER_NAME } from '../../../src/security/operations.ts';
import { denialOf } from '../../../src/security/rights.ts';
import { authorizerWith } from '../../support/acls.ts';
import { SingleNode } from '../../support/single_node.ts';
import type { Answers } from '../kafka_answers.ts';
import { inEveryVersion } from '../questions/in_every_version.ts';
import { type AskWith, type Attempt, attemptAll, denialsIn } from './attempts.ts';

/* Recorded from Apache Kafka 4.3.1 by keep_answers.ts. */
const KEPT = new URL('../../fixtures/handlers/rights_kafka_4_3_1.json', import.meta.url);

/** Where this node's answers differ from those of Kafka 4.3.1, and why. */
const ACCEPTED: Readonly<Record<string, string>> = {
  'alter a broker by a file, without rights':
    'Kafka resolves the value before it checks the rights (CVE-2026-112375)',
  'change start offsets, without READ Topic data':
    'Kafka tells the id of a topic that the client may not read',
  'describe the credentials of users, without rights': 'Kafka adds a result for a user without a name',
  'unregister a controller, without rights': 'Kafka 4.3 does not have this API',
  'unregister a controller, with all rights': 'the same',
};

/** The rights that the handlers of each API asked for. */
const asked = new Map<string, Set<string>>();

/** The APIs and versions that refused a client without rights: `Produce 13`. */
const denied = new Set<string>();

/** An authorizer for a client that has the rights of an attempt. */
function authorizerFor({ question, rights }: Attempt): Authorizer {
  const inner = authorizerWith(
    rights.map(right => {
      const [operation, type, ...name] = right.split(' ');
      const resource = type === 'Cluster' ? CLUSTER_NAME : name.join(' ');
      return `ALLOW User:ANONYMOUS ${operation} on ${type}:LITERAL:${resource} from *`;
    }),
  );
  const record = ({ isTentative, request }: Requester, right: string) => {
    if (isTentative === true && question.tellsOperations === true) return;
    const known = asked.get(request!);
    if (known === undefined) asked.set(request!, new Set([right]));
    else known.add(right);
  };
  return {
    isEnabled: true,
    allows: (requester, operation, type, name) => {
      record(requester, `${operation} ${type}`);
      return inner.allows(requester, operation, type, name);
    },
    allowsAny: (requester, operation, type) => {
      record(requester, `${operation} any ${type}`);
      return inner.allowsAny(requester, operation, type);
    },
    explain: (...question) => inner.explain(...question),
  };
}

async function ourAnswers(): Promise<Answers> {
  const node = await SingleNode.start(['auto.create.topics.enable=true']);
  const services = node.services as { authorizer: Authorizer };
  let count = 0;
  const askWith: AskWith = async ({ api, request, version }, attempt) => {
    services.authorizer = attempt === undefined ? ALLOW_ALL : authorizerFor(attempt);
    const to = attempt?.question.to ?? 'broker';
    if (attempt?.rights.length === 0) {
      for (const each of inEveryVersion({ api, request, version })) {
        const answer = await node.ask(`connection ${count++}`, api, each.version, request, { to });
        if (denialsIn(answer).length > 0) denied.add(`${api.name} ${each.version}`);
      }
    }
    // Undefined if the connection was closed, as for Kafka's answers.
    return await node.ask(`connection ${count++}`, api, version, request, { to }).catch(() => undefined);
  };
  const answers = await node.time.run(attemptAll(askWith), { limitMs: 600_000 });
  assert.deepEqual(node.fatals, []);
  services.authorizer = ALLOW_ALL;
  await node.stop();
  return answers;
}

test('clients with and without rights get the answers of Kafka', async () => {
  const kafkas = JSON.parse(fs.readFileSync(KEPT, 'utf8')) as Answers;
  const answers = await ourAnswers();
  assert.deepEqual(
    Object.keys(answers),
    Object.keys(kafkas),
    'the recorded answers are outdated: see keep_answers.ts',
  );
  const wrong = Object.entries(kafkas).filter(([attempt, expected]) => {
    try {
      assert.deepEqual(answers[attempt], expected);
      assert.ok(!(attempt in ACCEPTED), `${attempt} no longer differs`);
      return false;
    } catch {
      return !(attempt in ACCEPTED);
    }
  });
  const texts = wrong.map(
    ([attempt, expected]) =>
      `${attempt}\n  Kafka: ${JSON.stringify(expected)}\n  ours:  ${JSON.stringify(answers[attempt])}`,
  );
  assert.equal(wrong.length, 0, `\n${texts.join('\n')}`);
});

/** APIs that need a login, so that their own tests check their rights. */
const WITH_LOGIN: ReadonlySet<string> = new Set([
  'CreateDelegationToken',
  'RenewDelegationToken',
  'ExpireDelegationToken',
  'DescribeDelegationToken',
]);

test('handlers ask for the rights that the API table declares, and for no others', () => {
  for (const { api, rights } of API_TABLE) {
    if (WITH_LOGIN.has(api.name)) continue;
    const declared = new Set(rights.flatMap(({ right, or }) => (or === undefined ? [right] : [right, or])));
    assert.deepEqual([...(asked.get(api.name) ?? [])].sort(), [...declared].sort(), api.name);
  }
});

/** Their responses have no field for the error. */
const WITHOUT_ERROR = ['DescribeLogDirs 1', 'DescribeLogDirs 2'];

test('every version of an API refuses clients without rights', () => {
  const silent: string[] = [];
  for (const { api, rights, versions } of API_TABLE) {
    if (WITH_LOGIN.has(api.name) || rights.every(right => denialOf(right) === 'left out')) continue;
    for (let version = versions.lowest; version <= versions.highest; version++) {
      if (!denied.has(`${api.name} ${version}`)) silent.push(`${api.name} ${version}`);
    }
  }
  assert.deepEqual(silent, WITHOUT_ERROR);
});
