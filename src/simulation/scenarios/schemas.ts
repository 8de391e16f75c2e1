import { createRegistryApp } from '../../console/registry/registry_app.ts';
import { DeleteTopics } from '../../messages/20_delete_topics.ts';
import { withTimeout } from '../../model/tasks/deadline.ts';
import { SCHEMAS_TOPIC } from '../../model/topic_name.ts';
import { ZERO_UUID } from '../../model/uuid.ts';
import { wait } from '../../model/wait.ts';
import type { OdradekNode } from '../../node/odradek_node.ts';
import { SimulatedClock } from '../simulated_clock.ts';
import type { WorldNode } from '../world/world_node.ts';
import type { Scenario, ScenarioContext, ScenarioRun } from './scenario.ts';

const CLIENTS = 3;
const SUBJECTS = ['a-value', 'b-value', ':.other:a-value'];
const MAX_PAUSE_MS = 1_500;
/** A request to a process that has ended gets no answer. */
const REQUEST_TIMEOUT_MS = 25_000;
const SETTLED_WITHIN_MS = 60_000;

type RegistryApp = ReturnType<typeof createRegistryApp>;

interface Registration {
  readonly subject: string;
  readonly version: number;
  readonly id: number;
  readonly schema: string;
}

/**
 * Clients register schemas at all nodes at once, and look them up at others. An id never means two schemas, not even after
 * `_schemas` was deleted. Until then, a version has one schema, and no node denies what was answered.
 */
export const SCHEMAS: Scenario = {
  properties: ['schema.registry.listeners=http://:8081'],
  run: context => new SchemaClients(context).run(),
};

class SchemaClients {
  readonly #context: ScenarioContext;
  readonly #clock: SimulatedClock;
  /** The schema that each id and each version has had in an answer. */
  readonly #meanings = new Map<string, string>();
  readonly #answered: Registration[] = [];
  readonly #apps = new WeakMap<OdradekNode, RegistryApp>();
  #count = 0;
  #mayBeLost = false;

  constructor(context: ScenarioContext) {
    this.#context = context;
    this.#clock = new SimulatedClock(context.world.time);
  }

  run(): ScenarioRun {
    const clients = Array.from({ length: CLIENTS }, () => this.#work());
    if (this.#context.random.chance(0.25)) void this.#deleteTopic();
    return { endWriting: () => Promise.all(clients), check: () => this.#checkAll() };
  }

  async #work(): Promise<void> {
    const { isOver, random, world } = this.#context;
    while (!isOver()) {
      // Clients often wake together, so that their registrations race.
      await wait(this.#clock, MAX_PAUSE_MS - (world.time.nowMs % (random.chance(0.5) ? MAX_PAUSE_MS : 100)));
      const registered = await this.#register(random.pick(world.nodes));
      if (registered !== undefined) await this.#lookUp(random.pick(world.nodes), registered);
      if (this.#answered.length > 0)
        await this.#lookUp(random.pick(world.nodes), random.pick(this.#answered));
    }
  }

  async #deleteTopic(): Promise<void> {
    const { isOver, random, world } = this.#context;
    await wait(this.#clock, 5_000 + 15_000 * random.fraction());
    const { isServing, services } = random.pick(world.brokers);
    if (isOver() || !isServing) return;
    this.#mayBeLost = true;
    const request = {
      topics: [{ name: SCHEMAS_TOPIC, topicId: ZERO_UUID }],
      topicNames: [SCHEMAS_TOPIC],
      timeoutMs: 2_000,
    };
    await services!.controller.send(DeleteTopics, request, request.timeoutMs);
  }

  async #ask(
    node: WorldNode,
    path: string,
    body?: object,
  ): Promise<{ status: number; json: Registration } | undefined> {
    if (!node.isServing || node.isPaused) return undefined;
    const send = async () => {
      const response = await this.#appOf(node.process!.node).request(
        path,
        body && { method: 'POST', body: Buffer.from(JSON.stringify(body)) },
      );
      return { status: response.status, json: (await response.json()) as Registration };
    };
    const answer = await withTimeout(this.#clock, REQUEST_TIMEOUT_MS, send());
    const { error_code: code } = (answer?.json ?? {}) as { error_code?: number };
    if (answer === undefined || code === 50002 || code === 50301) return undefined;
    if (answer.status !== 200 && answer.status !== 404)
      this.#context.world.fail(`${node.name} answers ${path} with ${JSON.stringify(answer.json)}`);
    return answer;
  }

  /** The node's own `registryApp` loads a module, which takes real time while the simulation goes on. */
  #appOf(node: OdradekNode): RegistryApp {
    const app = this.#apps.get(node) ?? createRegistryApp(node.httpServices);
    this.#apps.set(node, app);
    return app;
  }

  async #register(node: WorldNode): Promise<Registration | undefined> {
    const { random } = this.#context;
    const subject = random.pick(SUBJECTS);
    const fields = [
      { name: `f${random.chance(0.2) ? this.#count : ++this.#count}`, type: 'int', default: 0 },
    ];
    const schema = JSON.stringify({ type: 'record', name: 'R', fields });
    const answer = await this.#ask(node, `/subjects/${subject}/versions`, { schema });
    if (answer?.status !== 200) return undefined;
    const registration = { subject, schema, id: answer.json.id, version: answer.json.version };
    this.#note(node, registration);
    this.#answered.push(registration);
    return registration;
  }

  /** @returns whether the node has answered */
  async #lookUp(node: WorldNode, known: Registration): Promise<boolean> {
    const { random, world } = this.#context;
    const { id, subject, version } = known;
    const path = random.pick([
      `/schemas/ids/${id}?subject=${subject.replace(/[^:]*$/, '')}`,
      `/subjects/${subject}/versions/${version}`,
    ]);
    const answer = await this.#ask(node, path);
    // For a subject that is lost, the answer may name its namesake in another context, as Confluent's does.
    if (answer?.status === 200)
      this.#note(node, { ...known, ...answer.json, ...(!this.#mayBeLost && { subject }) });
    else if (answer !== undefined && !this.#mayBeLost)
      world.fail(`${node.name} denies ${path}, whose registration was answered`);
    return answer !== undefined;
  }

  #note({ name }: WorldNode, { id, schema, subject, version }: Registration): void {
    const names = [`the id ${id} of the context "${subject.replace(/[^:]*$/, '')}"`];
    if (!this.#mayBeLost) names.push(`version ${version} of ${subject}`);
    for (const each of names) {
      const before = this.#meanings.get(each) ?? schema;
      if (before !== schema)
        this.#context.world.fail(`At ${name}, ${each} means ${schema}. It has meant ${before}`);
      this.#meanings.set(each, schema);
    }
  }

  /** In a whole cluster, every node takes a schema, and knows all. */
  async #checkAll(): Promise<void> {
    const { world } = this.#context;
    const endMs = world.time.nowMs + SETTLED_WITHIN_MS;
    const insist = async (node: WorldNode, ask: () => Promise<unknown>) => {
      while (!(await ask())) {
        if (world.time.nowMs > endMs)
          throw new Error(`The schema registry of ${node.name} is not available in a whole cluster`);
        await wait(this.#clock, 500);
      }
    };
    const nodes = world.nodes.filter(({ isServing }) => isServing);
    for (const node of nodes) await insist(node, () => this.#register(node));
    for (const [at, known] of this.#answered.entries()) {
      const node = nodes[at % nodes.length]!;
      await insist(node, () => this.#lookUp(node, known));
    }
  }
}
