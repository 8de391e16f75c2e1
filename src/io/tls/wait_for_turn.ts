import type net from 'node:net';
import { limitHandshakeTime } from './accept_tls.ts';

/** A waiting socket is read up to this size, so that a client that gives up is noticed and costs no handshake. */
const MAX_HELLO_BYTES = 16 * 1024;

/** Calls `begin` when a handshake has its turn. @returns a function that takes it out of the queue */
export type Enqueue = (begin: () => void) => () => void;

/**
 * Queues the handshake of an accepted socket when the client's first bytes arrive. Silent clients thus hold up nobody, and
 * take no memory of OpenSSL.
 * @param secure starts TLS on the socket; not called if the socket ends first
 * @returns a function that ends the wait at once
 */
export function waitForTurn(accepted: net.Socket, enqueue: Enqueue, secure: () => void): () => void {
  const stopTimer = limitHandshakeTime(accepted);
  let hello: Buffer | undefined;
  let hasBegun = false;
  const received = (chunk: Buffer): void => {
    // The time in the queue is not the client's fault.
    stopTimer();
    if (hello === undefined) accepted.once('close', enqueue(begin));
    hello = hello === undefined ? chunk : Buffer.concat([hello, chunk]);
    if (hello.length > MAX_HELLO_BYTES) accepted.pause();
  };
  const ended = () => accepted.destroy();
  const begin = (): void => {
    if (hasBegun || !accepted.readable) return;
    hasBegun = true;
    stopTimer();
    accepted.off('data', received).off('end', ended).pause();
    if (hello !== undefined) accepted.unshift(hello);
    hello = undefined;
    secure();
  };
  // An error closes the socket, which is all that a waiting one needs.
  accepted.on('error', () => {});
  accepted.on('data', received).on('end', ended).resume();
  return begin;
}
