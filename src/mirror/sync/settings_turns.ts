/** A mirror with many topics reads the settings of each in every so many rounds. */
const ROUNDS = 60;
const MIN_TOPICS_PER_ROUND = 3;

/** Lets topics take turns, since a topic's settings cost the source a hundred times as much traffic as an idle partition. */
export class SettingsTurns {
  /** Whether the source withholds a topic's settings. Those that were read first come first. */
  readonly #copied = new Map<string, boolean>();

  get withheld(): string[] {
    return [...this.#copied].flatMap(([name, isWithheld]) => (isWithheld ? name : [])).sort();
  }

  /** The topics whose settings are to be read now: all new ones, those whose last turn failed, and some others. */
  next(topics: readonly string[], isMissing: (topic: string) => boolean): string[] {
    const followed = new Set(topics);
    for (const name of this.#copied.keys())
      if (!followed.has(name) || isMissing(name)) this.#copied.delete(name);
    const count = Math.max(MIN_TOPICS_PER_ROUND, Math.ceil(topics.length / ROUNDS));
    for (const name of [...this.#copied.keys()].slice(0, count)) this.#copied.delete(name);
    return topics.filter(name => !this.#copied.has(name));
  }

  copied(topic: string, { isWithheld }: { readonly isWithheld: boolean }): void {
    this.#copied.set(topic, isWithheld);
  }
}
