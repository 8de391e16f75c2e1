import { assert } from '../../model/assert.ts';
import { KRAFT_VERSION_FEATURE, METADATA_VERSION_FEATURE } from '../features.ts';
import { type MetadataRecord, type MetadataRecordValue, metadataRecord } from '../metadata_record.ts';
import { type MetadataVersion, metadataVersionOf } from '../metadata_version.ts';
import type { MetadataDelta } from './metadata_delta.ts';

/** The feature levels that the cluster runs at. */
export class FeaturesImage {
  readonly #levels: Map<string, number>;

  constructor(levels: ReadonlyMap<string, number> = new Map()) {
    this.#levels = new Map(levels);
  }

  /** Levels by feature name. A feature at level 0 has no entry. */
  get levels(): ReadonlyMap<string, number> {
    return this.#levels;
  }

  /** 0 for a feature without a level. */
  levelOf(name: string): number {
    return this.#levels.get(name) ?? 0;
  }

  /** Undefined only while the metadata log is empty, before the first active controller has written the level. */
  get metadataVersion(): MetadataVersion | undefined {
    return metadataVersionOf(this.levelOf(METADATA_VERSION_FEATURE));
  }

  clone(): FeaturesImage {
    return new FeaturesImage(this.#levels);
  }

  change(record: MetadataRecordValue<'FeatureLevelRecord'>, delta: MetadataDelta | undefined): void {
    const { name, featureLevel } = record;
    // The quorum keeps this level in its control records. Older logs have a copy here, which is not used.
    if (name === KRAFT_VERSION_FEATURE) return;
    assert(
      name !== METADATA_VERSION_FEATURE || metadataVersionOf(featureLevel) !== undefined,
      `this release does not know metadata.version ${featureLevel}`,
    );
    delta?.featureChanged(name, this.levelOf(name), featureLevel);
    if (featureLevel === 0) this.#levels.delete(name);
    else this.#levels.set(name, featureLevel);
  }

  /** The metadata.version comes first, since the other records depend on it. */
  *records(): Iterable<MetadataRecord> {
    const names = [...this.#levels.keys()].filter(name => name !== METADATA_VERSION_FEATURE);
    for (const name of [METADATA_VERSION_FEATURE, ...names]) {
      const featureLevel = this.levelOf(name);
      if (featureLevel > 0) yield metadataRecord('FeatureLevelRecord', 0, { name, featureLevel });
    }
  }
}
