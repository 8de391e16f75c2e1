import {
  BUILT_IN_DEFAULTS,
  configuredDefaults,
  type DefaultSources,
  defaultsAmong,
  defaultsFrom,
  keepingMore,
  normalText,
} from '../settings/broker_defaults.ts';
import { ConfigResourceType } from '../settings/config_resource.ts';
import type { DynamicSettings } from '../settings/dynamic_settings.ts';
import { entryOf, type Setting } from '../settings/setting.ts';
import { WHOLE_CLUSTER } from '../settings/storage.ts';
import { TOPIC_SETTINGS } from '../settings/tables.ts';
import { type TopicSettings, topicSettings } from '../settings/topic_settings.ts';
import type { Properties } from '../settings/values.ts';
import { withDefaults } from '../settings/values.ts';
import type { MetadataImage } from './image/metadata_image.ts';

interface View {
  readonly image: MetadataImage;
  /** The node that asks. */
  readonly node: DynamicSettings;
}

/** The settings that a broker, or all brokers, are about to get at run time. */
interface Proposed {
  readonly owner: string;
  readonly settings: Properties;
}

const LAST = new WeakMap<
  DynamicSettings,
  { readonly sources: unknown[]; readonly settings: EffectiveSettings }
>();

/**
 * Answers which settings a topic has in the cluster. Each broker applies its own defaults to its replicas, so a node's
 * own defaults (`topicSettings`) hold only for its own logs. Brokers register the defaults of their configuration files,
 * and the metadata has those set at run time. Kafka and older releases register none, and are taken to have those of
 * the node that asks. Brokers that are down count too.
 */
export class EffectiveSettings {
  readonly #node: DynamicSettings;
  /** The defaults of the brokers, once for all that have the same settings. There is at least one map, and each has all names. */
  readonly defaultsOfBrokers: readonly Properties[];
  /** Where the brokers disagree, it has the value that keeps more records. */
  readonly defaults: Properties;
  /** The chosen defaults by their sources. Resolving them takes milliseconds, so the next answer starts from these. */
  readonly #resolved = new Map<string, Properties>();

  /** The settings now. A request may ask for each of thousands of topics, so the last answer is kept. */
  static in(view: View): EffectiveSettings {
    const { cluster, configs } = view.image;
    const settingsOf = (name: string) => configs.of({ type: ConfigResourceType.BROKER, name });
    // All of these are immutable.
    const sources: unknown[] = [settingsOf(WHOLE_CLUSTER)];
    for (const { id, release } of cluster.brokers.values()) sources.push(id, release, settingsOf(String(id)));
    const last = LAST.get(view.node);
    if (last?.sources.length === sources.length && last.sources.every((each, at) => each === sources[at]))
      return last.settings;
    const settings = new EffectiveSettings(view, settingsOf);
    LAST.set(view.node, { sources, settings });
    return settings;
  }

  /** The settings after a change of brokers' settings. */
  static after(view: View, { owner, settings }: Proposed): EffectiveSettings {
    const { configs } = view.image;
    return new EffectiveSettings(view, name =>
      name === owner ? settings : configs.of({ type: ConfigResourceType.BROKER, name }),
    );
  }

  /** @param setAtRunTime by broker id, or for all brokers */
  private constructor({ image, node }: View, setAtRunTime: (owner: string) => Properties) {
    this.#node = node;
    const cluster = defaultsAmong(setAtRunTime(WHOLE_CLUSTER));
    const own = [...configuredDefaults(node)];
    const sources = Array.from(image.cluster.brokers.values())
      .sort((one, other) => one.id - other.id)
      .map(
        ({ id, release }): DefaultSources => ({
          configured: release?.topicDefaults?.map(({ name, value }) => [name, value]) ?? own,
          cluster,
          broker: defaultsAmong(setAtRunTime(String(id))),
        }),
      );
    if (sources.length === 0) sources.push({ configured: own, cluster, broker: [] });
    const last = LAST.get(node)?.settings;
    const earlier = last === undefined ? undefined : last.#resolved;
    for (const each of sources) {
      const key = JSON.stringify(each);
      if (!this.#resolved.has(key)) this.#resolved.set(key, earlier?.get(key) ?? defaultsFrom(each));
    }
    const chosen = [...this.#resolved.values()];
    this.defaultsOfBrokers = chosen.map(each => new Map([...BUILT_IN_DEFAULTS, ...each]));
    this.defaults = this.defaultsOfBrokers.reduce(
      (one, other) =>
        new Map(Array.from(one, ([name, text]) => [name, keepingMore(name, text, other.get(name)!)])),
    );
  }

  /** The settings of a topic, with {@link defaults} for those that it has not set. */
  of(own: Properties): TopicSettings {
    return topicSettings(this.#node.current, withDefaults(own, this.defaults));
  }

  /** Whether the settings of a topic pass a test at any broker. One broker that deletes records is enough to lose them. */
  atAnyBroker(own: Properties, test: (settings: TopicSettings) => boolean): boolean {
    return this.defaultsOfBrokers.some(each =>
      test(topicSettings(this.#node.current, withDefaults(own, each))),
    );
  }

  /** Whether a topic without this setting has the value at every broker. */
  isDefault(name: string, text: string): boolean {
    if (!BUILT_IN_DEFAULTS.has(name)) return entryOf<Setting>(TOPIC_SETTINGS, name)?.defaultText === text;
    const normal = normalText(name, text);
    return this.defaultsOfBrokers.every(each => each.get(name) === normal);
  }

  /** The part of {@link defaults} that administrators have chosen. */
  get chosenDefaults(): Properties {
    const chosen = [...this.#resolved.values()];
    return new Map([...this.defaults].filter(([name]) => chosen.some(each => each.has(name))));
  }
}
