import { int32, int64, type MessageOf, message, uuid } from '../../protocol/schema.ts';

/** The file `.journal-head`: the commits that the journal of a log directory must have. */
export const JournalHead = message(
  { name: 'JournalHead', versions: '0', flexible: '0+' },
  {
    /** The id in its tickets. The directory may get another one before the replay. */
    directoryId: uuid('0+'),
    /** The process that writes the journal. */
    incarnationId: uuid('0+'),
    /** The commits before this one have only bytes that their segments have on the disk. */
    firstSequence: int64('0+'),
    /** The commits before this one were on the disk. */
    endSequence: int64('0+'),
  },
);
export type JournalHead = MessageOf<typeof JournalHead>;

/** A file in a log's folder. While it exists, the frames with its number are the end of the segment that it names. */
export const Ticket = message(
  { name: 'JournalTicket', versions: '0', flexible: '0+' },
  {
    directoryId: uuid('0+'),
    incarnationId: uuid('0+'),
    baseOffset: int64('0+'),
    number: int32('0+'),
    /** Zero in the tickets of 0.3.0. */
    topicId: uuid('0+', { tag: 0 }),
  },
);
export type Ticket = MessageOf<typeof Ticket>;
