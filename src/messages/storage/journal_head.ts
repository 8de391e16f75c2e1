import { int64, type MessageOf, message, uuid } from '../../protocol/schema.ts';

/** The file `.journal-head`: the commits that the journal of a log directory must have. */
export const JournalHead = message(
  { name: 'JournalHead', versions: '0', flexible: '0+' },
  {
    /** The process that writes the journal, and how far it had read the metadata log when it began to. */
    incarnationId: uuid('0+'),
    metadataOffset: int64('0+'),
    /** The commits before this one have only bytes that their segments have on the disk. */
    firstSequence: int64('0+'),
    /** The commits before this one were on the disk. */
    endSequence: int64('0+'),
  },
);
export type JournalHead = MessageOf<typeof JournalHead>;
