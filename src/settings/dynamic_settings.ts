import { Errors } from '../model/error_codes.ts';
import { Failure } from '../model/failure.ts';
import { type BrokerSettings, type ResolvedBroker, resolveBrokerSettings } from './broker_settings.ts';
import { checkBrokerChange } from './check_changes.ts';
import type { Configuration } from './configuration.ts';
import { movedController } from './listeners.ts';
import { isStorage } from './storage.ts';
import { namesOfSameThing } from './synonyms.ts';
import type { Properties } from './values.ts';

/** The settings of a broker in order of precedence. */
interface SettingLayers {
  /** Set at run time for this broker. */
  readonly broker: Properties;
  /** Set at run time for all brokers. */
  readonly cluster: Properties;
  /** Set at the start: file, environment, overrides. */
  readonly configured: Properties;
}

/** Called with the new settings and the previous ones. */
type SettingsListener = (settings: BrokerSettings, previous: BrokerSettings) => void;

/** Ends a subscription. */
type Unsubscribe = () => void;

interface Subscription {
  readonly names: readonly (keyof BrokerSettings)[];
  readonly listener: SettingsListener;
}

const NONE: Properties = new Map();

/**
 * The settings of a running node: those for this broker take precedence over those for all brokers, these over the
 * static configuration, and that over the defaults.
 *
 * {@link resolved} never has problems: {@link replace} ignores settings that are not allowed, and returns why.
 */
export class DynamicSettings {
  readonly #configuration: Configuration;
  readonly #subscriptions = new Set<Subscription>();
  #layers: SettingLayers;
  #resolved: ResolvedBroker;

  constructor(configuration: Configuration) {
    this.#configuration = configuration;
    this.#layers = { broker: NONE, cluster: NONE, configured: configuration.properties };
    this.#resolved = configuration;
  }

  /** The current settings, without storage. A change of storage keeps the object, by which tokens and certificates are cached. */
  get current(): BrokerSettings {
    return this.#resolved.settings;
  }

  get resolved(): ResolvedBroker {
    return this.#resolved;
  }

  get layers(): SettingLayers {
    return this.#layers;
  }

  /** The settings of this node without those set at run time. */
  atStart(): DynamicSettings {
    return new DynamicSettings(this.#configuration);
  }

  /**
   * Replaces one layer or both by the settings of the metadata, and notifies subscribers of changes.
   * @returns for the log: which settings are ignored, and why
   */
  replace(layers: { readonly broker?: Properties; readonly cluster?: Properties }): readonly string[] {
    const leftOut: string[] = [];
    const nodeId = String(this.current.nodeId);
    const broker = layers.broker && allowed(layers.broker, nodeId, leftOut);
    const cluster = layers.cluster && allowed(layers.cluster, '', leftOut);
    let next = { ...this.#layers, ...(broker && { broker }), ...(cluster && { cluster }) };
    let resolved = this.#resolve(next);
    while (resolved.problems.length > 0) {
      const { keys, text } = resolved.problems[0]!;
      leftOut.push(text);
      const kept = { broker: without(next.broker, keys), cluster: without(next.cluster, keys) };
      const isLess = kept.broker.size + kept.cluster.size < next.broker.size + next.cluster.size;
      next = { ...next, ...(isLess ? kept : { broker: NONE, cluster: NONE }) };
      resolved = this.#resolve(next);
    }
    const previous = this.current;
    this.#resolved = differInStorageOnly(this.#layers, next) ? { ...resolved, settings: previous } : resolved;
    this.#layers = next;
    this.#tell(previous);
    return leftOut;
  }

  /**
   * Checks new settings together with those of the other layers, without changing anything.
   * @param scope the layer that would change
   * @param proposed all of its settings
   * @returns the settings that the node would have
   */
  propose(scope: 'broker' | 'cluster', proposed: Properties): BrokerSettings | Failure {
    const { problems, settings } = this.#resolve({ ...this.#layers, [scope]: proposed });
    const [problem = movedController(this.current, settings)] = problems;
    return problem === undefined ? settings : new Failure(Errors.INVALID_REQUEST, problem.text);
  }

  /** Calls `listener` when one of these settings has changed. */
  subscribe(names: readonly (keyof BrokerSettings)[], listener: SettingsListener): Unsubscribe {
    const subscription = { names, listener };
    this.#subscriptions.add(subscription);
    return () => this.#subscriptions.delete(subscription);
  }

  #resolve({ broker, cluster, configured }: SettingLayers): ResolvedBroker {
    if (broker.size + cluster.size === 0) return this.#configuration;
    const effective = new Map(configured);
    for (const layer of [cluster, broker]) {
      for (const name of layer.keys()) for (const same of namesOfSameThing(name)) effective.delete(same);
      for (const [name, value] of layer) effective.set(name, value);
    }
    return resolveBrokerSettings(effective, this.#configuration.hostname);
  }

  #tell(previous: BrokerSettings): void {
    const { current } = this;
    for (const { names, listener } of [...this.#subscriptions]) {
      if (names.some(name => !isSame(current[name], previous[name]))) listener(current, previous);
    }
  }
}

/** Removes settings that can't be set at run time: a node of another version may have stored them. */
function allowed(layer: Properties, scope: string, leftOut: string[]): Properties {
  const kept = new Map<string, string>();
  for (const [name, value] of layer) {
    const refused = checkBrokerChange(scope, name, value);
    if (refused === undefined) kept.set(name, value);
    else leftOut.push(refused.message);
  }
  return kept;
}

function differInStorageOnly(one: SettingLayers, other: SettingLayers): boolean {
  const changed = (['broker', 'cluster'] as const).flatMap(layer =>
    [...one[layer].keys(), ...other[layer].keys()].filter(
      name => one[layer].get(name) !== other[layer].get(name),
    ),
  );
  return changed.length > 0 && changed.every(isStorage);
}

function without(layer: Properties, names: readonly string[]): Properties {
  return new Map([...layer].filter(([name]) => !names.includes(name)));
}

/** Whether two values of a setting are equal. Objects are small lists and maps. */
function isSame(left: unknown, right: unknown): boolean {
  return Object.is(left, right) || (typeof left === 'object' && asText(left) === asText(right));
}

function asText(value: unknown): string {
  return JSON.stringify(value, (_, part: unknown) => (part instanceof Map ? [...part] : part));
}
