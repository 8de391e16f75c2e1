import type { Clock, Logger } from '../../../model/ports.ts';
import { RepeatedTask } from '../../../model/tasks/repeated_task.ts';
import type { MetricFamily } from '../../metric.ts';
import type { Evaluation } from '../alert.ts';
import { metricNames, ruleProblem } from './rule_problems.ts';
import { evaluationOf, UserRuleEvaluator } from './user_rule_evaluator.ts';
import type { UserRule } from './user_rules.ts';

interface UserAlertsOptions {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly nodeId: string;
  /** The current rules of the file. */
  readonly rules: () => readonly UserRule[];
  readonly intervalMs: () => number;
  readonly isActiveController: () => boolean;
  /** The metrics of this node. */
  readonly families: () => Iterable<MetricFamily>;
  /** The same with the metrics that only the active controller exports, which have no values at other nodes. */
  readonly allFamilies: () => Iterable<MetricFamily>;
}

/** Evaluating users' rules takes no more of the time than this. Requests are served in between. */
const BUSY_FRACTION = 0.1;
/** The metrics that only the active controller exports. */
const CLUSTER_METRICS =
  /^(kafka_brokers|kafka_broker_info|kafka_topic_|kafka_consumergroup_|kafka_controller_)/;

/**
 * Evaluates users' rules apart from the built-in ones, since their metrics may have hundreds of thousands of series.
 */
export class UserAlerts {
  readonly #options: UserAlertsOptions;
  readonly #evaluator: UserRuleEvaluator;
  #found: ReadonlyMap<UserRule, Evaluation> = new Map();
  #problems: ReadonlyMap<UserRule, string> = new Map();
  #looks: RepeatedTask | undefined;
  #isStopped = false;

  constructor(options: UserAlertsOptions) {
    this.#options = options;
    this.#evaluator = new UserRuleEvaluator(options.clock);
  }

  start(): void {
    const { clock, intervalMs } = this.#options;
    this.#looks = new RepeatedTask({
      clock,
      delayMs: 0,
      intervalMs: tookMs => Math.max(intervalMs(), tookMs / BUSY_FRACTION),
      task: () => this.#look(),
    });
  }

  stop(): void {
    this.#isStopped = true;
    void this.#looks?.stop();
  }

  async #look(): Promise<void> {
    const { families, isActiveController, rules } = this.#options;
    const isActive = isActiveController();
    const looked = rules().filter(rule => isActive || !isOfCluster(rule));
    this.#found = await this.#evaluator.evaluate(looked, families());
    if (!this.#isStopped) this.#findProblems();
  }

  /** Warns once about each rule that can never fire. */
  #findProblems(): void {
    const { allFamilies, logger } = this.#options;
    const rules = this.#options.rules();
    const metrics = rules.length === 0 ? new Set<string>() : metricNames(allFamilies());
    const problems = new Map<UserRule, string>();
    for (const rule of rules) {
      const problem = ruleProblem(rule, metrics, this.#evaluator.labelsOf(rule.expression.metric));
      if (problem === undefined) continue;
      problems.set(rule, problem);
      if (this.#problems.get(rule) !== problem)
        logger.warn('A rule in alerts.rules.file can never fire', { alert: rule.name, error: problem });
    }
    this.#problems = problems;
  }

  /** Why a rule can never fire; undefined for a rule that can. */
  problemOf(rule: UserRule): string | undefined {
    return this.#problems.get(rule);
  }

  /**
   * The last results. Alerts of rules that have none yet, after a change of the rules or the controller, stay as they
   * are.
   */
  get evaluations(): { readonly cluster: readonly Evaluation[]; readonly node: readonly Evaluation[] } {
    const { nodeId: broker, rules } = this.#options;
    const cluster: Evaluation[] = [];
    const node: Evaluation[] = [];
    for (const rule of rules()) {
      const found = this.#found.get(rule) ?? evaluationOf(rule);
      if (isOfCluster(rule)) cluster.push(found);
      else node.push({ ...found, labels: { ...found.labels, broker } });
    }
    return { cluster, node };
  }
}

function isOfCluster({ expression }: UserRule): boolean {
  return CLUSTER_METRICS.test(expression.metric);
}
