/** Converts between bytes and JSON text. Both functions throw an error if the input does not match the schema. */
export interface SchemaCodec {
  decode(bytes: Uint8Array): string;
  encode(json: string): Buffer;
}

/** Another schema that a schema refers to. */
export interface ImportedSchema {
  /** Protobuf: the path in the import. */
  readonly name: string;
  readonly text: string;
}
