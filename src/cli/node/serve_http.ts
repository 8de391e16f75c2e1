import { HTTP_STEP } from '../../cluster/local_layout.ts';
import { type AppLoader, HttpServer } from '../../console/http_server.ts';
import type { ListenerCredentials } from '../../io/tls/listener_credentials.ts';
import { Errors } from '../../model/error_codes.ts';
import { Failure, failed } from '../../model/failure.ts';
import { type Logger, NetworkError } from '../../model/ports.ts';
import type { TlsSettings } from '../../model/security.ts';
import type { HttpListeners } from '../../node/odradek_node.ts';
import { formatHttpAddress, type HttpAddress } from '../../settings/address.ts';

export interface ServeHttpOptions {
  readonly addresses: readonly HttpAddress[];
  /** The setting that they come from. */
  readonly setting?: 'schema.registry.listeners';
  readonly loadApp: AppLoader;
  /** The TLS settings of https:// addresses. */
  readonly tls: TlsSettings | undefined;
  readonly logger: Logger;
  /** Whether `http.listeners` is set. If so, the start fails if an address cannot be used. */
  readonly isConfigured: boolean;
  /** The port of the last start. */
  readonly lastPort?: number | undefined;
}

/** The number of other ports that a node tries if that of the default address is taken. */
const MOST_STEPS = 9;

/**
 * Serves HTTP on the addresses of `http.listeners`. With the default address, only the first node of a machine can use
 * it. The others use a port {@link HTTP_STEP} higher, or twice that. A node prefers the port that it had, so that the
 * consoles of a machine keep their addresses in whatever order the nodes start.
 */
export async function serveHttp(options: ServeHttpOptions): Promise<HttpListeners | Failure> {
  const { addresses, isConfigured, lastPort, loadApp, logger, setting = 'http.listeners', tls } = options;
  const server = new HttpServer(setting);
  let credentials: ListenerCredentials | undefined;
  if (addresses.some(({ isSecure }) => isSecure)) {
    const loaded = await loadCredentials(tls!, logger, setting);
    if (failed(loaded)) return loaded;
    credentials = loaded;
  }
  for (const address of addresses) {
    if (isConfigured) {
      const listening = await server.listen(address, loadApp, credentials);
      if (!failed(listening)) continue;
      await server.close();
      return listening;
    }
    const usual = Array.from({ length: MOST_STEPS + 1 }, (_, step) => address.port + step * HTTP_STEP);
    const preferred = usual.filter(port => port === lastPort);
    let listening: HttpAddress | Failure | undefined;
    let reason = 'It had this address before';
    for (const port of new Set([...preferred, ...usual])) {
      listening = await server.listen({ ...address, port }, loadApp);
      if (!failed(listening)) break;
      if (port === address.port) reason = listening.message;
    }
    if (listening === undefined || failed(listening)) {
      logger.warn('This node has no HTTP server for metrics, health and console', { reason });
    } else if (listening.port !== address.port) {
      logger.warn('The console, metrics and health of this node are at another address than usual', {
        address: formatHttpAddress(listening),
        reason,
      });
    }
  }
  return { addresses: server.addresses, tls: credentials, close: () => server.close() };
}

async function loadCredentials(
  tls: TlsSettings,
  logger: Logger,
  setting: string,
): Promise<ListenerCredentials | Failure> {
  const { ListenerCredentials } = await import('../../io/tls/listener_credentials.ts');
  try {
    return await ListenerCredentials.load(tls, logger);
  } catch (error) {
    if (!(error instanceof NetworkError)) throw error;
    const text = `Cannot serve the https:// address in ${setting}, whose settings are listener.name.http.ssl.* and ssl.*: ${error.message}`;
    return new Failure(Errors.INVALID_CONFIG, text);
  }
}
