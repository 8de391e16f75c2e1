import protobuf from 'protobufjs';
import descriptors, { type IDescriptorProto, type IFileDescriptorProto } from 'protobufjs/ext/descriptor.js';
import { JsonInput } from './json_input.ts';
import { addBuiltIn, isBuiltIn } from './protobuf_built_in.ts';
import { protobufMessage } from './protobuf_values.ts';
import type { ImportedSchema, SchemaCodec } from './schema_codec.ts';

const PROTOBUF_AS_JSON = { longs: String, enums: String, bytes: String, defaults: true, oneofs: false };
const PARSING = { keepCase: true };
/** Python's and other clients register a file as a FileDescriptorProto in base64, and not every registry converts it. */
const DESCRIPTOR = /^[A-Za-z0-9+/]+={0,2}$/;

/** Chooses a message of a file: by its name with the package, or by its place, from the outermost to the innermost. */
type MessageChoice = string | readonly number[];

/**
 * Creates the codecs of the messages in a .proto file.
 * @param imports the files that this one imports; each comes after those that it imports itself
 * @throws {Error} if a file is invalid. The returned function throws one if there is no such message
 */
export function protobufCodecs(
  text: string,
  imports: readonly ImportedSchema[] = [],
): (choice: MessageChoice) => SchemaCodec {
  const root = rootOf([...imports.filter(({ name }) => !isBuiltIn(name)).map(other => other.text), text]);
  // In `root`, other files may have added messages to the package.
  const own = outlineOf(text);
  return choice => codecOf(root.lookupType(typeof choice === 'string' ? choice : nameAt(own, choice)));
}

function rootOf(files: readonly string[]): protobuf.Root {
  const described = files.filter(file => DESCRIPTOR.test(file)).map(descriptorOf);
  const imported = described.flatMap(({ dependency }) => (dependency ?? []) as string[]);
  const root = new protobuf.Root();
  for (const file of files.filter(each => !DESCRIPTOR.test(each))) {
    const { imports = [], weakImports = [] } = protobuf.parse(file, root, PARSING);
    imported.push(...imports, ...weakImports);
  }
  // Custom options are declared as extensions of its messages.
  if (root.deferred.length > 0) imported.push('google/protobuf/descriptor.proto');
  addBuiltIn(root, imported);
  // Root.fromDescriptor would demand all imported files as descriptors too.
  for (const file of described) {
    const namespace = file.package ? root.define(file.package) : root;
    const context = {
      ...PARSING,
      features: (file.options as { readonly features?: object } | null)?.features ?? {},
      edition: file.syntax === 'editions' ? '2023' : file.syntax || 'proto2',
    };
    for (const type of file.messageType ?? []) namespace.add(protobuf.Type.fromDescriptor(type, context));
    for (const type of file.enumType ?? []) namespace.add(protobuf.Enum.fromDescriptor(type, context));
    for (const field of file.extension ?? []) namespace.add(protobuf.Field.fromDescriptor(field, context));
  }
  root.resolveAll();
  return root;
}

function descriptorOf(file: string): IFileDescriptorProto {
  return descriptors.FileDescriptorProto.decode(Buffer.from(file, 'base64')) as IFileDescriptorProto;
}

/** The package of a file, and the names of its messages in their order. */
function outlineOf(file: string): IFileDescriptorProto {
  if (DESCRIPTOR.test(file)) return descriptorOf(file);
  const messagesOf = ({ nestedArray }: protobuf.NamespaceBase): IDescriptorProto[] =>
    nestedArray
      .filter(each => each instanceof protobuf.Type)
      .map(type => ({ name: type.name, nestedType: messagesOf(type) }));
  const { package: name, root } = protobuf.parse(file, PARSING);
  return { package: name ?? '', messageType: messagesOf(name ? root.define(name) : root) };
}

function nameAt(file: IFileDescriptorProto, indexes: readonly number[]): string {
  let name = file.package ? `.${file.package}` : '';
  let messages = file.messageType;
  for (const index of indexes) {
    const found = messages?.[index];
    if (found === undefined) throw new Error('the file declares no such message');
    name += `.${found.name}`;
    messages = found.nestedType;
  }
  return name;
}

function codecOf(type: protobuf.Type): SchemaCodec {
  return {
    decode: bytes => JSON.stringify(type.toObject(type.decode(bytes), PROTOBUF_AS_JSON), quoteNotFinite),
    encode: json =>
      Buffer.from(type.encode(type.fromObject(protobufMessage(JsonInput.parse(json), type))).finish()),
  };
}

/** JSON.stringify would show NaN and the infinities as null. */
function quoteNotFinite(_name: string, value: unknown): unknown {
  return typeof value === 'number' && !Number.isFinite(value) ? String(value) : value;
}
