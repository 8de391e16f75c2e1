import { Errors } from '../model/error_codes.ts';
import { Failure } from '../model/failure.ts';
import { type AlertTransport, type MailRoute, NotTaken } from '../monitor/alerts/delivery/alert_transport.ts';
import type { HttpMessage, MailMessage } from '../monitor/alerts/delivery/messages.ts';
import { decoded, placeOf, withoutSecrets } from '../monitor/alerts/delivery/place.ts';

const TIMEOUT_MS = 10_000;
/** A mail takes several exchanges, each with its own timeout. */
const MAIL_TIMEOUT_MS = 30_000;
/** How much of an error response is quoted. */
const MAX_QUOTED_LENGTH = 200;
const MAX_REDIRECTS = 3;
/** Redirects that keep the method and the body. After others, clients send a GET, and the message is lost. */
const KEEPS_METHOD: ReadonlySet<number> = new Set([307, 308]);
/** Errors from 400 to 499 that may not occur again: timeout, too early, too many requests. */
const FOR_NOW: ReadonlySet<number> = new Set([408, 425, 429]);
/** Slack answers 400 if a message is too long, others answer 413 or 422. */
const MAY_BE_TOO_LARGE: ReadonlySet<number> = new Set([400, 413, 422]);
const MAX_RETRY_AFTER_MS = 3_600_000;

interface NodeAlertTransportOptions {
  /** For tests. */
  readonly timeoutMs?: number;
}

/** Sends alerts by HTTP and by mail. */
export class NodeAlertTransport implements AlertTransport {
  readonly #timeoutMs: number;

  constructor({ timeoutMs = TIMEOUT_MS }: NodeAlertTransportOptions = {}) {
    this.#timeoutMs = timeoutMs;
  }

  async post({ url, body }: HttpMessage): Promise<Failure | undefined> {
    const place = placeOf(url);
    try {
      return await this.#postTo(new URL(url), JSON.stringify(body), MAX_REDIRECTS);
    } catch (error) {
      const { message, cause } = error as Error & { cause?: Error };
      const why = withoutSecrets(cause?.message || message, url);
      return new Failure(Errors.NETWORK_EXCEPTION, `Cannot reach ${place}: ${why}`);
    }
  }

  async #postTo(url: URL, body: string, redirectsLeft: number): Promise<Failure | undefined> {
    const target = new URL(url);
    // fetch refuses URLs with a password, and quotes them in its error.
    target.username = '';
    target.password = '';
    const response = await fetch(target, {
      method: 'POST',
      headers: { 'content-type': 'application/json', 'user-agent': 'odradek', ...authorizationOf(url) },
      body,
      redirect: 'manual',
      signal: AbortSignal.timeout(this.#timeoutMs),
    });
    if (response.ok) {
      await response.body?.cancel();
      return undefined;
    }
    const location = response.headers.get('location');
    if (response.status >= 300 && response.status < 400 && location !== null) {
      await response.body?.cancel();
      return await this.#redirected(url, { status: response.status, location }, { body, redirectsLeft });
    }
    return refusal(response, (await response.text()).slice(0, MAX_QUOTED_LENGTH), url);
  }

  async #redirected(
    from: URL,
    { location, status }: { readonly status: number; readonly location: string },
    { body, redirectsLeft }: { readonly body: string; readonly redirectsLeft: number },
  ): Promise<Failure | undefined> {
    const place = placeOf(from.href);
    if (!URL.canParse(location, from.href))
      return new NotTaken(`${place} answered ${status} with an invalid address`, { isFinal: true });
    const to = new URL(location, from);
    // Alerts go only to the host that they are configured for, and never from HTTPS to HTTP.
    const isSafe =
      to.hostname === from.hostname && (to.protocol === from.protocol || to.protocol === 'https:');
    if (KEEPS_METHOD.has(status) && isSafe && redirectsLeft > 0) {
      to.username = from.username;
      to.password = from.password;
      return await this.#postTo(to, body, redirectsLeft - 1);
    }
    const shown = withoutSecrets(`${placeOf(to.href)}${to.pathname}`, from.href);
    return new NotTaken(
      `${place} answered ${status} and did not accept the message: it has moved to ${shown}. Set the new address`,
      { isFinal: true },
    );
  }

  async mail(
    { subject, text }: MailMessage,
    { serverUrl, from, to }: MailRoute,
  ): Promise<Failure | undefined> {
    // Loaded with the first mail: most nodes send none.
    const { createTransport } = await import('nodemailer');
    const timeoutMs = this.#timeoutMs;
    try {
      const server = createTransport({
        url: serverUrl,
        connectionTimeout: timeoutMs,
        greetingTimeout: timeoutMs,
        socketTimeout: timeoutMs,
        dnsTimeout: timeoutMs,
      } as never);
      // A server that sends a byte now and then would keep the connection open for ever.
      const signal = AbortSignal.timeout(Math.min(MAIL_TIMEOUT_MS, 3 * timeoutMs));
      await server.sendMail({ from, to: [...to], subject, text, signal } as never);
      server.close();
      return undefined;
    } catch (error) {
      const { message, responseCode = 0 } = error as Error & { readonly responseCode?: number };
      const why = withoutSecrets(message, serverUrl);
      return new NotTaken(`${placeOf(serverUrl)} did not accept the mail: ${why}`, {
        isFinal: responseCode >= 500,
      });
    }
  }
}

function authorizationOf({ password, username }: URL): { readonly authorization?: string } {
  if (username === '' && password === '') return {};
  const credentials = Buffer.from(`${decoded(username)}:${decoded(password)}`).toString('base64');
  return { authorization: `Basic ${credentials}` };
}

function refusal({ headers, status }: Response, text: string, url: URL): NotTaken {
  const said = withoutSecrets(text, url.href);
  const isFinal = status < 500 && !FOR_NOW.has(status);
  return new NotTaken(`${placeOf(url.href)} answered ${status}${said === '' ? '' : `: ${said}`}`, {
    isFinal,
    isTooLarge: MAY_BE_TOO_LARGE.has(status),
    retryAfterMs: retryAfterMs(headers.get('retry-after')),
  });
}

/** Retry-After has a number of seconds or a date. */
function retryAfterMs(value: string | null): number {
  if (value === null) return 0;
  const ms = /^\d+$/.test(value.trim()) ? Number(value) * 1000 : Date.parse(value) - Date.now();
  return Number.isNaN(ms) ? 0 : Math.min(MAX_RETRY_AFTER_MS, Math.max(0, ms));
}
