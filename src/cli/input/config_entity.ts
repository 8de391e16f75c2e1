import type { ConfigResource, ConfigResourceType } from '../../client/admin/configs.ts';
import { Misuse } from '../exit_codes.ts';

const TYPES: readonly ConfigResourceType[] = ['topic', 'broker', 'group', 'client-metrics', 'broker-logger'];

/** Reads an entity with settings, such as `topic/NAME`, `broker/1`, or `broker` for all brokers. */
export function parseEntity(text: string): ConfigResource | Misuse {
  const at = text.search(/[/:]/);
  const [type, name] = at < 0 ? [text, ''] : [text.slice(0, at), text.slice(at + 1)];
  // Kafka's tools have the plural.
  const known = TYPES.find(each => each === type || `${each}s` === type);
  const isNamed = name !== '' || (known === 'broker' && at < 0);
  if (known === undefined || !isNamed) {
    return new Misuse(
      `"${text}" must be topic/NAME, broker/ID, broker (for all brokers), group/NAME or client-metrics/NAME`,
    );
  }
  if (known.startsWith('broker') && name !== '' && !/^\d+$/.test(name)) {
    return new Misuse(`"${name}" is not the id of a broker: write broker/1, for example`);
  }
  return { type: known, name };
}
