import { int64, type MessageOf, message, string } from '../../protocol/schema.ts';

/* The content of the file `.scrub`. */

export const ScrubPosition = message(
  { name: 'ScrubPosition', versions: '0', flexible: '0+' },
  {
    /** The wall clock time at which the last round began. */
    startedMs: int64('0+'),
    /** The log at which that round goes on, in the order of their names; empty if it has ended. */
    log: string('0+'),
    offset: int64('0+'),
  },
);
export type ScrubPosition = MessageOf<typeof ScrubPosition>;
