/** Positions in the memory that the main thread and the watchdog's thread share. */
export const Slot = {
  /** Changes with each sign of life of the event loop. */
  beat: 0,
  /** 1 while sockets may be closed. */
  isArmed: 1,
  /** Connections that were closed since the main thread last looked. */
  closed: 2,
  /** The ports of the listeners, up to the end. Unused positions are 0. */
  ports: 3,
} as const;

/** Listeners whose connections the watchdog closes. Further ones are left alone. */
export const MAX_WATCHED_PORTS = 64;
/** The watchdog acts when it has looked this many times in a row without finding a new beat. */
export const LOOKS = 10;

export interface WatchdogData {
  readonly state: Int32Array;
  /** See `openBlockingCalls`. */
  readonly blockingCalls: Int32Array;
  /** The time between two beats, and between two looks. */
  readonly intervalMs: number;
}
