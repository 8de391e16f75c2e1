import net from 'node:net';
import type { TLSSocket } from 'node:tls';
import type { ConnectionHandler } from '../model/ports.ts';

/**
 * The most bytes that are read at once. Smaller reads need more system calls, and larger ones do not fit into the CPU's
 * caches.
 */
const READ_BYTES = 256 * 1024;
/**
 * All sockets read into this buffer, one after the other: the bytes are handled before the next read. On Windows the
 * system may write into it while a socket waits for bytes, so there each read has its own buffer.
 */
const READ_BUFFER = process.platform === 'win32' ? undefined : Buffer.allocUnsafeSlow(READ_BYTES);

/** A read of fewer bytes than this has no full batch. */
const SMALL_READ_BYTES = 16 * 1024;

/** For the read after a large frame: the next one is often large too, and only its start has to be copied. */
const START_BUFFER = READ_BUFFER?.subarray(0, SMALL_READ_BYTES);

type ReadOptions = Pick<net.TcpSocketConnectOpts, 'onread'>;
type Receiver = Required<Pick<ConnectionHandler, 'data' | 'room'>>;

/** The internals of Node's socket, with the system's handle, or that of OpenSSL. */
interface SocketInside {
  _handle?: { readonly useUserBuffer?: (buffer: Buffer) => void } | null;
}

/**
 * Reads a socket into memory that all sockets share. Node would allocate 64 KiB for each read, and collect garbage
 * every 8 MB, which costs more than everything else that is done with the bytes.
 */
export class SocketReader {
  #isSharing = false;
  #receiver: Receiver | undefined;
  /** Whether the last read went into the receiver's memory. */
  #wasInRoom = false;
  /** Undefined without TLS. */
  #secured: net.Socket | undefined;

  /** Options that the socket must be created with. */
  get options(): ReadOptions {
    return this.#optionsWith(READ_BUFFER);
  }

  /** As {@link options}, for a socket without TLS that also reads into the memory of its receiver. */
  get roomOptions(): ReadOptions {
    return this.#optionsWith(READ_BUFFER && (() => this.#nextBuffer()));
  }

  #optionsWith(buffer: Buffer | (() => Buffer) | undefined): ReadOptions {
    if (buffer === undefined) return {};
    this.#isSharing = true;
    const callback = (length: number, into: Uint8Array) => this.#pass((into as Buffer).subarray(0, length));
    return { onread: { buffer, callback } };
  }

  #nextBuffer(): Buffer {
    const room = this.#receiver?.room();
    const shared = this.#wasInRoom ? START_BUFFER : READ_BUFFER;
    this.#wasInRoom = room !== undefined;
    return room ?? shared!;
  }

  /**
   * Returns a new socket for a connection that a server has accepted and paused: in Node, only sockets that connect can
   * choose their read buffer. If Node's internals are not as expected, returns the accepted socket.
   */
  takeOver(accepted: net.Socket): net.Socket {
    const inside = accepted as SocketInside;
    const handle = inside._handle;
    if (READ_BUFFER === undefined || typeof handle?.useUserBuffer !== 'function') return accepted;
    inside._handle = null;
    const { allowHalfOpen } = accepted;
    const socket = new net.Socket({ handle, allowHalfOpen, ...this.options } as net.SocketConstructorOpts);
    accepted.destroy();
    return socket;
  }

  /**
   * Lets OpenSSL decrypt into the shared memory, on a socket where a server begins TLS: in Node, only clients can choose
   * that buffer. If Node's internals are not as expected, the socket stays as it is.
   */
  decryptFrom(secured: TLSSocket): void {
    const handle = (secured as unknown as SocketInside)._handle;
    const [buffer, callback] = [fieldOf(secured, 'kBuffer'), fieldOf(secured, 'kBufferCb')];
    if (READ_BUFFER === undefined || typeof handle?.useUserBuffer !== 'function') return;
    if (buffer === undefined || callback === undefined) return;
    const { onread } = this.options;
    handle.useUserBuffer(READ_BUFFER);
    Object.assign(secured, { [buffer]: READ_BUFFER, [callback]: onread?.callback });
  }

  /** @returns whether to read on */
  #pass(chunk: Buffer): boolean {
    const secured = this.#secured;
    // OpenSSL decrypts all that it has, even after a pause.
    const isLate = secured !== undefined && (secured.isPaused() || secured.readableLength > 0);
    if (isLate) return secured.push(Buffer.from(chunk));
    this.#receiver?.data(chunk);
    return true;
  }

  /** Passes incoming bytes to the receiver, and reuses their memory when it returns. */
  start(socket: net.Socket, receiver: Receiver): void {
    this.#receiver = receiver;
    if ('encrypted' in socket) this.#secured = socket;
    if (!this.#isSharing || this.#secured !== undefined) socket.on('data', receiver.data).resume();
  }
}

function fieldOf(socket: TLSSocket, name: string): symbol | undefined {
  return Object.getOwnPropertySymbols(socket).find(({ description }) => description === name);
}
