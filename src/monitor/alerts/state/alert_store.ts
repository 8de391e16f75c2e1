import type { ControllerChannel } from '../../../handlers/controller_channel.ts';
import { IncrementalAlterConfigs } from '../../../messages/44_incremental_alter_configs.ts';
import type { MetadataImage } from '../../../metadata/image/metadata_image.ts';
import { Errors } from '../../../model/error_codes.ts';
import { Failure, failed } from '../../../model/failure.ts';
import { MAX_SILENCES } from '../../../model/limits.ts';
import { ConfigResourceType } from '../../../settings/config_resource.ts';
import { splitList } from '../../../settings/setting.ts';
import { STORAGE_KEYS, StoredSetting, WHOLE_CLUSTER } from '../../../settings/storage.ts';
import type { Silence } from '../delivery/silences.ts';
import {
  type AlertMemory,
  decodeMemory,
  decodeSilences,
  encodeMemory,
  encodeSilence,
} from './stored_state.ts';

interface AlertStoreOptions {
  readonly image: () => MetadataImage;
  readonly channel: ControllerChannel;
}

const SILENCES = new StoredSetting<ReturnType<typeof decodeSilences>>(STORAGE_KEYS.alertSilences, {
  encode: found => found.map(({ element }) => element).join(','),
  decode: text => decodeSilences(splitList(text)),
});
/** Each node owns the state of its alerts, and the cluster that of the others. */
const STATE = new StoredSetting<AlertMemory | undefined>(STORAGE_KEYS.alertState, {
  encode: memory => (memory === undefined ? '' : encodeMemory(memory)),
  decode: text => (text === '' ? undefined : decodeMemory(text)),
});
const TIMEOUT_MS = 10_000;
/** Length of the setting that lists the silences. */
const MAX_SILENCES_CHARACTERS = 32_000;

const Operation = { set: 0, delete: 1, append: 2, subtract: 3 } as const;

/**
 * Keeps the state of alerts, and the silences, in hidden broker settings. Every new controller has these with its
 * metadata, while a topic might be offline. Each silence is an element of a list setting: the controller appends and
 * subtracts elements, so concurrent changes don't overwrite each other.
 */
export class AlertStore {
  readonly #options: AlertStoreOptions;

  constructor(options: AlertStoreOptions) {
    this.#options = options;
  }

  get silences(): readonly Silence[] {
    return SILENCES.read(this.#configs).map(({ silence }) => silence);
  }

  get #configs() {
    return this.#options.image().configs;
  }

  /** @param node its id; without it the state of the cluster's alerts is returned */
  memory(node = WHOLE_CLUSTER): AlertMemory | undefined {
    return STATE.read(this.#configs, node);
  }

  /** Nodes that are not registered any more, but have state left. */
  *goneNodes(): Iterable<string> {
    const { cluster, configs } = this.#options.image();
    const registered = new Set([...cluster.brokers.keys(), ...cluster.controllers.keys()].map(String));
    for (const name of configs.namesOf(ConfigResourceType.BROKER)) {
      if (name !== WHOLE_CLUSTER && !registered.has(name) && STATE.text(this.#configs, name) !== '')
        yield name;
    }
  }

  async addSilence(silence: Silence): Promise<Failure | undefined> {
    const element = encodeSilence(silence);
    const text = SILENCES.text(this.#configs);
    if (
      SILENCES.read(this.#configs).length >= MAX_SILENCES ||
      text.length + element.length >= MAX_SILENCES_CHARACTERS
    ) {
      return new Failure(
        Errors.POLICY_VIOLATION,
        `There is no room for another silence: end some of the ${SILENCES.read(this.#configs).length} that exist`,
      );
    }
    return await this.#change(SILENCES.key, Operation.append, element);
  }

  /** @returns RESOURCE_NOT_FOUND when there is no such silence */
  async removeSilence(id: string): Promise<Failure | undefined> {
    const found = SILENCES.read(this.#configs).find(({ silence }) => silence.id === id);
    if (found === undefined) return new Failure(Errors.RESOURCE_NOT_FOUND, `There is no silence ${id}`);
    return await this.#change(SILENCES.key, Operation.subtract, found.element);
  }

  /** @returns the stored text */
  async saveMemory(memory: AlertMemory, node = WHOLE_CLUSTER): Promise<string | Failure> {
    const text = STATE.encode(memory);
    if (text === undefined)
      return new Failure(Errors.INVALID_CONFIG, `The state of alerts is too large for ${STATE.key}`);
    if (text === STATE.text(this.#configs, node)) return text;
    return (await this.#change(STATE.key, Operation.set, text, node)) ?? text;
  }

  /** Whether another state is stored than the one for which {@link saveMemory} returned `text`. */
  hasOtherMemory(text: string, node = WHOLE_CLUSTER): boolean {
    const stored = STATE.text(this.#configs, node);
    return stored !== '' && stored !== text;
  }

  async forgetMemory(node: string): Promise<Failure | undefined> {
    return await this.#change(STATE.key, Operation.delete, null, node);
  }

  async #change(
    name: string,
    configOperation: number,
    value: string | null,
    node = WHOLE_CLUSTER,
  ): Promise<Failure | undefined> {
    const { channel } = this.#options;
    const request = {
      resources: [
        {
          resourceType: ConfigResourceType.BROKER,
          resourceName: node,
          configs: [{ name, configOperation, value }],
        },
      ],
      validateOnly: false,
    };
    const response = await channel.send(IncrementalAlterConfigs, request, TIMEOUT_MS);
    if (failed(response)) return response;
    const problem = response.responses.find(({ errorCode }) => errorCode !== Errors.NONE);
    if (problem === undefined) return undefined;
    return new Failure(
      problem.errorCode as Failure['code'],
      problem.errorMessage ?? `${name} was not changed`,
    );
  }
}
