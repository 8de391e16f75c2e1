import { open } from 'node:fs/promises';
import { fileURLToPath } from 'node:url';
import { fileText } from '../model/file_text.ts';
import { type KeySet, NetworkError, type Web, type WebAnswer, type WebRequest } from '../model/ports.ts';
import type { TlsSettings } from '../model/security.ts';
import { type HttpRequest, httpRequest } from './http_request.ts';
import { presign } from './stores/presign.ts';
import { UNKNOWN_AUTHORITY } from './tls/handshake_problems.ts';

/** Gets documents over HTTP and from files. */
export class NodeWeb implements Web {
  readonly presign = presign;

  async request(request: WebRequest): Promise<WebAnswer> {
    try {
      return request.url.startsWith('file:') ? await readFile(request) : await send(request);
    } catch (error) {
      if (error instanceof NetworkError) throw error;
      const { code = '', message } = error as NodeJS.ErrnoException;
      const advice = UNKNOWN_AUTHORITY.test(code)
        ? ': name its CA with the option ssl.truststore.location in sasl.jaas.config'
        : '';
      throw new NetworkError('EWEB', `${message}${advice}`);
    }
  }

  async parseKeySet(text: string): Promise<KeySet | undefined> {
    const { parseKeySet } = await import('./jose_key_set.ts');
    return parseKeySet(text);
  }
}

async function readFile({ maxBytes, url }: WebRequest): Promise<WebAnswer> {
  const file = await open(fileURLToPath(url), 'r');
  try {
    // One byte more shows that the file is too large, also where its size is unknown.
    const buffer = Buffer.alloc(maxBytes + 1);
    let length = 0;
    for (;;) {
      const { bytesRead } = await file.read(buffer, length, buffer.length - length);
      length += bytesRead;
      if (length > maxBytes) throw tooLarge(maxBytes);
      if (bytesRead === 0) return { status: 200, text: fileText(buffer.subarray(0, length)) };
    }
  } finally {
    await file.close();
  }
}

async function send({ body, headers, tls, url, ...limits }: WebRequest): Promise<WebAnswer> {
  const address = new URL(url);
  return httpRequest(address, {
    ...limits,
    connect: tls !== undefined && address.protocol === 'https:' ? await connector(tls) : undefined,
    method: body === undefined ? 'GET' : 'POST',
    headers: { accept: 'application/json', 'user-agent': 'odradek', ...headers },
    ...(body !== undefined && { body }),
  });
}

/** Requests are rare, so each reads the stores again and uses their newest content. */
async function connector(settings: TlsSettings): Promise<HttpRequest['connect']> {
  const { loadCredentials } = await import('./tls/credentials.ts');
  const { connectTls } = await import('./tls/connect_tls.ts');
  const credentials = await loadCredentials(settings, 'client');
  return place => connectTls(place, credentials, settings);
}

function tooLarge(maxBytes: number): NetworkError {
  return new NetworkError('EWEB', `the answer is larger than ${maxBytes} bytes`);
}
