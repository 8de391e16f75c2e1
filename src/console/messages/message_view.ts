import type { ConsumedRecord } from '../../client/consumer/consumer.ts';
import type { MetadataImage } from '../../metadata/image/metadata_image.ts';
import { ConfigResourceType } from '../../settings/config_resource.ts';
import type { Message } from '../api/messages.ts';
import type { MessageForms } from './part_form.ts';
import { PayloadForm } from './payload_forms.ts';
import { sizeOf } from './record_scan.ts';

export const HEADERS = new PayloadForm('auto');
/** Maximum number of headers that are shown. */
const MAX_HEADERS = 100;
const MAX_HEADER_CHARACTERS = 4_096;

export interface MessageViewOptions {
  readonly forms: MessageForms;
  /** Maximum characters of a payload's text. */
  readonly maxChars: number;
  readonly timestampType: Message['timestampType'];
}

/** Formats a record. The view keeps no reference to the buffers of the fetch. */
export function messageView(record: ConsumedRecord, options: MessageViewOptions): Message {
  const { headers, leaderEpoch, offset, partition, timestamp } = record;
  const { forms, maxChars, timestampType } = options;
  return {
    partition,
    offset: String(offset),
    timestampMs: Number(timestamp),
    timestampType,
    leaderEpoch,
    key: forms.key.view(record, maxChars),
    value: forms.value.view(record, maxChars),
    headers: headers.slice(0, MAX_HEADERS).map(header => ({
      name: header.key,
      value: HEADERS.view(header.value, Math.min(maxChars, MAX_HEADER_CHARACTERS)),
    })),
    sizeBytes: sizeOf(record),
  };
}

/** Whether producers or brokers set the timestamps of a topic's records. */
export function timestampTypeOf(image: MetadataImage, topic: string): Message['timestampType'] {
  const own = image.configs.of({ type: ConfigResourceType.TOPIC, name: topic }).get('message.timestamp.type');
  return own === 'LogAppendTime' ? 'append' : 'create';
}

/** The number of characters in a message's texts. */
export function shownCharacters({ headers, key, value }: Message): number {
  let count = (key?.text.length ?? 0) + (value?.text.length ?? 0);
  for (const header of headers) count += header.name.length + (header.value?.text.length ?? 0);
  return count;
}
