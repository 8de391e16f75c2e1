import { avroCodec } from './avro_codec.ts';
import { protobufCodecs } from './protobuf_codec.ts';
import { messageIndexes, withoutSchemaId } from './schema_frame.ts';
import type { EncodedPayload, SchemaSource } from './schema_task.ts';

/** A codec that knows what serializers write in front of a payload. Its functions throw if the input does not fit. */
export interface PayloadCodec {
  decode(payload: EncodedPayload): string;
  encode(json: string): Buffer;
}

/** @throws {Error} if the schema is invalid */
export function payloadCodec(schema: SchemaSource): PayloadCodec {
  const { form, framing, messageType = [0], text } = schema;
  if (framing === 'registry') return { decode: registryDecoder(schema), encode: refuseEncoding };
  const { decode, encode } = form === 'avro' ? avroCodec(text) : protobufCodecs(text)(messageType);
  if (framing === 'none') return { decode: ({ bytes }) => decode(bytes), encode };
  return {
    decode({ bytes }) {
      const rest = withoutSchemaId(bytes);
      return decode(form === 'avro' ? rest : messageIndexes(rest).rest);
    },
    encode: refuseEncoding,
  };
}

function refuseEncoding(): never {
  throw new Error('records with a schema id cannot be produced, because the id is unknown here');
}

function registryDecoder({ form, imports, text }: SchemaSource): PayloadCodec['decode'] {
  if (form === 'json') return ({ bytes }) => jsonIn(bytes);
  if (form === 'protobuf') {
    const codecs = protobufCodecs(text, imports);
    return payload => {
      const { indexes, rest } = messageIndexes(payload.indexes ?? payload.bytes);
      return codecs(indexes).decode(payload.indexes === undefined ? rest : payload.bytes);
    };
  }
  // Serializers write plain bytes as they are, without the length that Avro has in front of them.
  if (/^\s*("bytes"|\{\s*"type"\s*:\s*"bytes"\s*\})\s*$/.test(text))
    return ({ bytes }) => JSON.stringify(Buffer.from(bytes).toString('latin1'));
  const codec = avroCodec(text, imports);
  return ({ bytes }) => codec.decode(bytes);
}

function jsonIn(bytes: Uint8Array): string {
  const text = new TextDecoder('utf-8', { fatal: true }).decode(bytes);
  JSON.parse(text);
  return text;
}
