import { createHash, createHmac } from 'node:crypto';
import { once } from 'node:events';
import net from 'node:net';
import { SaslHandshake } from '../../src/messages/17_sasl_handshake.ts';
import { ApiVersions } from '../../src/messages/18_api_versions.ts';
import { SaslAuthenticate } from '../../src/messages/36_sasl_authenticate.ts';
import { Errors } from '../../src/model/error_codes.ts';
import { orThrow } from '../../src/model/failure.ts';
import { decodeRequestBody, decodeRequestHeader, encodeResponse } from '../../src/protocol/framing.ts';
import { bytesOf } from '../../src/protocol/writer.ts';

const LOGIN_APIS = new Map([SaslHandshake, SaslAuthenticate].map(api => [api.key, api]));

/** The signature that AWS expects for a presigned GET, by its description of Signature Version 4. */
function signatureOf({ host, pathname, searchParams }: URL, secret: string): string {
  const sha256 = (text: string) => createHash('sha256').update(text).digest('hex');
  const query = [...searchParams]
    .filter(([name]) => name !== 'X-Amz-Signature' && name !== 'User-Agent')
    .map(([name, value]) => `${name}=${encodeURIComponent(value)}`)
    .sort();
  const request = ['GET', pathname, query.join('&'), `host:${host}`, '', 'host', sha256('')].join('\n');
  const scope = searchParams.get('X-Amz-Credential')!.split('/').slice(1);
  const signed = ['AWS4-HMAC-SHA256', searchParams.get('X-Amz-Date'), scope.join('/'), sha256(request)].join(
    '\n',
  );
  return [...scope, signed]
    .reduce((key, part) => createHmac('sha256', key).update(part).digest(), Buffer.from(`AWS4${secret}`))
    .toString('hex');
}

/** Stands for the IAM login of Amazon MSK, in front of a node without one. It passes a request on only after a valid login. */
export class MskMock {
  /** The signed URLs of all logins. */
  readonly logins: URL[] = [];
  secret: string;
  nodePort = 0;
  readonly #server = net.createServer(socket => this.#serve(socket));

  constructor(secret: string) {
    this.secret = secret;
  }

  async listen(): Promise<number> {
    await once(this.#server.listen(0, '127.0.0.1'), 'listening');
    return (this.#server.address() as net.AddressInfo).port;
  }

  close(): void {
    this.#server.close();
  }

  #serve(client: net.Socket): void {
    const node = net.connect(this.nodePort, '127.0.0.1');
    node.pipe(client);
    for (const socket of [client, node]) {
      socket.on('error', () => {});
      socket.on('close', () => [client, node].map(each => each.destroy()));
    }
    let pending = Buffer.alloc(0);
    let isLoggedIn = false;
    client.on('data', chunk => {
      pending = Buffer.concat([pending, chunk]);
      while (pending.length >= 4 && pending.length >= 4 + pending.readInt32BE()) {
        const frame = pending.subarray(0, 4 + pending.readInt32BE());
        pending = pending.subarray(frame.length);
        const key = frame.readInt16BE(4);
        if (LOGIN_APIS.has(key)) isLoggedIn = this.#logIn(client, frame.subarray(4));
        else if (isLoggedIn || key === ApiVersions.key) node.write(frame);
        else client.destroy();
      }
    });
  }

  /** @returns whether the client has logged in */
  #logIn(client: net.Socket, frame: Buffer): boolean {
    const { api, body, correlationId, version } = orThrow(decodeRequestHeader(frame, LOGIN_APIS));
    if (api === SaslHandshake) {
      const answer = { errorCode: Errors.NONE, mechanisms: ['AWS_MSK_IAM', 'OAUTHBEARER'] };
      client.write(bytesOf(encodeResponse(SaslHandshake, version, correlationId, answer)));
      return false;
    }
    const { authBytes } = orThrow(decodeRequestBody(SaslAuthenticate, version, body));
    const url = new URL(
      Buffer.from(/Bearer ([\w-]+)/.exec(authBytes.toString())![1]!, 'base64url').toString(),
    );
    this.logins.push(url);
    const isValid = url.searchParams.get('X-Amz-Signature') === signatureOf(url, this.secret);
    const answer = {
      errorCode: isValid ? Errors.NONE : Errors.SASL_AUTHENTICATION_FAILED,
      errorMessage: isValid ? null : 'Access denied',
      authBytes: Buffer.alloc(0),
    };
    client.write(bytesOf(encodeResponse(SaslAuthenticate, version, correlationId, answer)));
    return isValid;
  }
}
