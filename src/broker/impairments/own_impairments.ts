import type { Reason } from '../../metadata/impairments.ts';
import type { Uuid } from '../../model/ids.ts';
import { ZERO_UUID } from '../../model/uuid.ts';

interface Declaration {
  readonly reason: Extract<Reason, 'disk-full' | 'clock'>;
  /** Zero for the whole node. */
  readonly directory: Uuid;
}

/** The impairments that this node declares. Every heartbeat repeats them: see `metadata/impairments.ts`. */
export class OwnImpairments {
  readonly #changed: () => void;
  #declared: readonly Declaration[] = [];

  constructor(changed: () => void) {
    this.#changed = changed;
  }

  get declared(): readonly Declaration[] {
    return this.#declared;
  }

  /** @param directoryId null for the whole node */
  set(reason: Declaration['reason'], directoryId: Uuid | null, isImpaired: boolean): void {
    const directory = directoryId ?? ZERO_UUID;
    const others = this.#declared.filter(each => each.reason !== reason || each.directory !== directory);
    if (isImpaired === others.length < this.#declared.length) return;
    this.#declared = isImpaired ? [...others, { reason, directory }] : others;
    this.#changed();
  }
}
