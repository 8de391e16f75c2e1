import { addressBytes, addressText } from '../../model/ip_address.ts';
import type { Logger, Network } from '../../model/ports.ts';
import type { BrokerSettings } from '../../settings/broker_settings.ts';

interface AddressLimitsOptions {
  readonly network: Pick<Network, 'addressesOf'>;
  readonly logger: Logger;
  readonly settings: () => Pick<BrokerSettings, 'maxConnectionsPerIp' | 'maxConnectionsPerIpOverrides'>;
}

type Overrides = ReadonlyMap<string, number>;

/** The connection limits of addresses. Host names in `max.connections.per.ip.overrides` are resolved once. */
export class AddressLimits {
  readonly #options: AddressLimitsOptions;
  /** The setting from which {@link #limits} was made. */
  #overrides: Overrides = new Map();
  readonly #limits = new Map<string, number>();

  constructor(options: AddressLimitsOptions) {
    this.#options = options;
    this.changed();
  }

  limitOf(host: string): number {
    const { maxConnectionsPerIp } = this.#options.settings();
    return this.#limits.size === 0
      ? maxConnectionsPerIp
      : (this.#limits.get(canonical(host)) ?? maxConnectionsPerIp);
  }

  /** Applies changed settings. */
  changed(): void {
    const { maxConnectionsPerIpOverrides } = this.#options.settings();
    if (maxConnectionsPerIpOverrides === this.#overrides) return;
    this.#overrides = maxConnectionsPerIpOverrides;
    this.#limits.clear();
    for (const [name, limit] of maxConnectionsPerIpOverrides) {
      if (addressBytes(name) === undefined) void this.#resolve(name, limit);
      else this.#limits.set(canonical(name), limit);
    }
  }

  async #resolve(name: string, limit: number): Promise<void> {
    const overrides = this.#overrides;
    const addresses = await this.#options.network.addressesOf(name);
    if (this.#overrides !== overrides) return;
    if (addresses.length === 0) {
      this.#options.logger.warn('Cannot resolve a host in max.connections.per.ip.overrides', { name });
    }
    for (const address of addresses) this.#limits.set(canonical(address), limit);
  }
}

/** The canonical notation of an address. */
function canonical(host: string): string {
  const bytes = addressBytes(host);
  return (bytes && addressText(bytes)) ?? host;
}
