import type { X509Certificate } from 'node:crypto';
import fs from 'node:fs/promises';
import { type Logger, NetworkError } from '../../model/ports.ts';
import type { TlsSettings } from '../../model/security.ts';
import { subjectOf } from '../../security/names/distinguished_name.ts';
import { type Credentials, filesOf, loadCredentials, validityProblem } from './credentials.ts';
import { type Side, tlsError } from './store.ts';

interface Loaded {
  readonly credentials: Credentials;
  readonly logger: Logger;
  readonly settings: TlsSettings;
  readonly side: Side;
  readonly version: string;
}

/**
 * Credentials that follow their files. When new files or settings can't be used, the last good ones stay in use, and
 * {@link problem} tells why.
 */
export class RenewedCredentials {
  readonly #side: Side;
  readonly #logger: Logger;
  /** Those in use. */
  #settings: TlsSettings;
  #current: Credentials;
  /** The newest ones, whether they can be used or not. */
  #wanted: TlsSettings;
  /** The files of {@link #wanted} as they were when they were last read. */
  #version: string;
  #problem: string | undefined;
  /** The last change. The next one waits for it. */
  #last: Promise<void> = Promise.resolve();

  private constructor({ credentials, logger, settings, side, version }: Loaded) {
    this.#side = side;
    this.#logger = logger;
    this.#settings = settings;
    this.#wanted = settings;
    this.#current = credentials;
    this.#version = version;
  }

  /** @throws {NetworkError} if the settings or files can't be used */
  static async load(settings: TlsSettings, side: Side, logger: Logger): Promise<RenewedCredentials> {
    const version = await versionOf(settings);
    const credentials = await loadCredentials(settings, side);
    const [own] = credentials.chain;
    const problem = own && validityProblem(own);
    // The node starts all the same: its other listeners may work, and other nodes need its replicas.
    if (problem !== undefined) logger.error('Others refuse connections with this node', { error: problem });
    return new RenewedCredentials({ credentials, logger, settings, side, version });
  }

  get settings(): TlsSettings {
    return this.#settings;
  }

  /** The files that have to be watched. */
  get files(): readonly string[] {
    return filesOf(this.#wanted);
  }

  get current(): Credentials {
    return this.#current;
  }

  get chain(): readonly X509Certificate[] {
    return this.#current.chain;
  }

  get problem(): string | undefined {
    return this.#problem;
  }

  /** Reads the files again if they have changed. Never throws. */
  refresh(): Promise<void> {
    return this.#next(async () => {
      if ((await versionOf(this.#wanted)) === this.#version) return;
      const before = this.#problem;
      try {
        await this.#use(this.#wanted);
      } catch (error) {
        if (!(error instanceof NetworkError)) throw error;
        if (error.message === before) return;
        const fields = { error: error.message };
        this.#logger.error('Cannot use the new certificates: the old ones stay in use', fields);
      }
    });
  }

  /** @throws {NetworkError} if the settings or files can't be used */
  async check(settings: TlsSettings): Promise<void> {
    await this.#load(settings);
  }

  /** @throws {NetworkError} if the settings or files can't be used. The old ones stay in use then */
  change(settings: TlsSettings): Promise<void> {
    return this.#next(() => this.#use(settings));
  }

  #next(change: () => Promise<void>): Promise<void> {
    const done = this.#last.then(change);
    this.#last = done.catch(() => {});
    return done;
  }

  async #load(settings: TlsSettings): Promise<Credentials> {
    const loaded = await loadCredentials(settings, this.#side);
    if (this.#side === 'server') checkExchange(this.#current, loaded, settings);
    return loaded;
  }

  async #use(settings: TlsSettings): Promise<void> {
    this.#wanted = settings;
    // Files that change while they are read have another version the next time.
    this.#version = await versionOf(settings);
    try {
      this.#current = await this.#load(settings);
      this.#settings = settings;
      this.#problem = undefined;
      const [after] = this.chain;
      const facts = after && { subject: subjectOf(after.raw), validUntil: after.validTo };
      this.#logger.info('New certificates are in use', facts);
    } catch (error) {
      if (error instanceof NetworkError) this.#problem = error.message;
      throw error;
    }
  }
}

async function versionOf(settings: TlsSettings): Promise<string> {
  const versions = filesOf(settings).map(async file => {
    try {
      // A corrected owner or mode changes only the ctime.
      const { ctimeMs, ino, mtimeMs, size } = await fs.stat(file);
      return `${ino} ${mtimeMs} ${ctimeMs} ${size}`;
    } catch {
      return 'missing';
    }
  });
  return (await Promise.all(versions)).join();
}

/** As in Kafka a certificate for somebody else, or one that other nodes would refuse, is probably in the wrong place. */
function checkExchange(
  old: Credentials,
  loaded: Credentials,
  { allowsDnChanges, allowsSanChanges }: TlsSettings,
): void {
  if (old.isTrustedHere && !loaded.isTrustedHere) {
    throw tlsError(
      'The trust store has the authority of the old certificate, and not that of the new one: add it to ssl.truststore.location first, so that nodes go on trusting each other',
    );
  }
  const [before, after] = [old.chain[0]!, loaded.chain[0]!];
  const invalid = validityProblem(after);
  if (invalid !== undefined) throw tlsError(`The new certificate is of no use: ${invalid}`);
  const [oldSubject, newSubject] = [before, after].map(({ raw }) => subjectOf(raw));
  if (!allowsDnChanges && oldSubject !== newSubject) {
    throw tlsError(
      `The new certificate is for ${newSubject}, the old one for ${oldSubject}: set ssl.allow.dn.changes=true to allow that`,
    );
  }
  const names = alternativeNames(after);
  const missing = alternativeNames(before).filter(name => !names.includes(name));
  if (!allowsSanChanges && missing.length > 0) {
    throw tlsError(
      `The new certificate lacks ${missing.join(', ')}, which the old one is valid for: set ssl.allow.san.changes=true to allow that`,
    );
  }
}

function alternativeNames({ subjectAltName }: X509Certificate): string[] {
  return subjectAltName?.split(', ') ?? [];
}
