import fs from 'node:fs';
import { loadKoffi } from '../foreign_functions.ts';

const F_DUPFD_CLOEXEC = 1_030;
const SOCK_CLOEXEC = 0x80000;
const AF_INET = 2;
const AF_INET6 = 10;
const SHUT_RDWR = 2;
const SOCKET_ADDRESS_BYTES = 128;

/**
 * Ends the connections of listeners from another thread than their owner's, on Linux.
 *
 * The owner may go on at any moment, close a descriptor, and get its number again for something else. So each action is on
 * a duplicate, and the duplicate's own address decides. No descriptor of the owner is closed: it finds connections that have
 * ended, and listeners that still work.
 */
export class SocketCloser {
  readonly #library = loadKoffi().load(null);
  readonly #fcntl = this.#library.func('int fcntl(int descriptor, int command, int64_t argument)');
  readonly #getsockname = this.#library.func('int getsockname(int socket, void *address, void *length)');
  readonly #getpeername = this.#library.func('int getpeername(int socket, void *address, void *length)');
  readonly #accept = this.#library.func('int accept4(int socket, void *address, void *length, int flags)');
  readonly #shutdown = this.#library.func('int shutdown(int socket, int how)');
  readonly #close = this.#library.func('int close(int descriptor)');
  readonly #address = Buffer.alloc(SOCKET_ADDRESS_BYTES);
  readonly #ports: Int32Array;

  /** @param ports those of the listeners; they may change */
  constructor(ports: Int32Array) {
    this.#ports = ports;
  }

  /**
   * Shuts down all accepted connections, as long as `isBlocked`.
   * @returns their number, and the descriptors without a peer, which include the listeners
   */
  shutDownAll(isBlocked: () => boolean): { readonly count: number; readonly listeners: readonly number[] } {
    const listeners: number[] = [];
    let count = 0;
    for (const descriptor of fs.readdirSync('/proc/self/fd').map(Number)) {
      this.#withSocket(descriptor, socket => {
        if (this.#getpeername(socket, this.#address, addressLength()) < 0) listeners.push(descriptor);
        else if (isBlocked() && this.#shutdown(socket, SHUT_RDWR) === 0) count++;
      });
    }
    return { count, listeners };
  }

  /** Closes the connections that the system has accepted for a listener, as long as `isBlocked`. Never waits. */
  turnAway(listener: number, isBlocked: () => boolean): void {
    this.#withSocket(listener, socket => {
      while (isBlocked()) {
        const accepted = this.#accept(socket, null, null, SOCK_CLOEXEC);
        if (accepted < 0) return;
        this.#close(accepted);
      }
    });
  }

  #withSocket(descriptor: number, use: (duplicate: number) => void): void {
    // Files are not duplicated: closing one may wait for its disk.
    if (!this.#isOfListener(descriptor)) return;
    const duplicate = this.#fcntl(descriptor, F_DUPFD_CLOEXEC, 0);
    if (duplicate < 0) return;
    if (this.#isOfListener(duplicate)) use(duplicate);
    this.#close(duplicate);
  }

  #isOfListener(descriptor: number): boolean {
    if (this.#getsockname(descriptor, this.#address, addressLength()) < 0) return false;
    const family = this.#address.readUInt16LE(0);
    const port = this.#address.readUInt16BE(2);
    return (family === AF_INET || family === AF_INET6) && port !== 0 && this.#ports.includes(port);
  }
}

const addressLength = () => Uint32Array.of(SOCKET_ADDRESS_BYTES);
