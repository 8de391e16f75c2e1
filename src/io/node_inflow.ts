import type net from 'node:net';
import type { Inflow } from '../model/ports.ts';
import { setLowWater, silentMs } from './system_calls.ts';

/** The incoming bytes of a TCP socket without TLS. Only Linux holds them back. */
export class NodeInflow implements Inflow {
  readonly #socket: net.Socket;
  /** The system may give this number to another connection once the socket is destroyed. */
  readonly #descriptor: number;
  #isHeld = false;

  constructor(socket: net.Socket, descriptor: number) {
    this.#socket = socket;
    this.#descriptor = descriptor;
  }

  hold(bytes: number): void {
    if (!this.#socket.destroyed && setLowWater(this.#descriptor, bytes)) this.#isHeld = true;
  }

  release(): boolean {
    if (!this.#isHeld) return false;
    this.#isHeld = false;
    return !this.#socket.destroyed && setLowWater(this.#descriptor, 1);
  }

  silentMs(): number {
    return this.#socket.destroyed ? 0 : silentMs(this.#descriptor);
  }
}
