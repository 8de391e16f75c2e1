/* Writes the .proto file of a FileDescriptorProto. */

import type protobuf from 'protobufjs';
import { descriptorType, MAX_ENUM_NUMBER, MAX_FIELD_NUMBER } from './proto_descriptor.ts';
import { literalOf, type Plain, printOptions } from './proto_options.ts';
import { jsonNameOf } from './proto_syntax.ts';

/** Any part of a descriptor. */
interface Part {
  readonly name: string;
  readonly options?: Plain;
}

interface Field extends Part {
  readonly number: number;
  readonly label?: string;
  readonly type?: string;
  readonly typeName?: string;
  readonly extendee?: string;
  readonly defaultValue?: string;
  readonly jsonName?: string;
  readonly oneofIndex?: number;
  readonly proto3Optional?: boolean;
}

type Range = { readonly start: number; readonly end: number };

interface Reserving extends Part {
  readonly reservedRange: readonly Range[];
  readonly reservedName: readonly string[];
}

interface Enum extends Reserving {
  readonly value: readonly (Part & { readonly number?: number })[];
}

interface Declaring {
  readonly enumType: readonly Enum[];
  readonly extension: readonly Field[];
}

interface Message extends Reserving, Declaring {
  readonly field: readonly Field[];
  readonly nestedType: readonly Message[];
  readonly oneofDecl: readonly Part[];
  readonly extensionRange: readonly Range[];
}

interface Method extends Part {
  readonly inputType: string;
  readonly outputType: string;
  readonly clientStreaming?: boolean;
  readonly serverStreaming?: boolean;
}

interface File extends Part, Declaring {
  readonly package?: string;
  readonly syntax?: string;
  readonly edition?: string;
  readonly dependency: readonly string[];
  readonly publicDependency: readonly number[];
  readonly weakDependency: readonly number[];
  readonly messageType: readonly Message[];
  readonly service: readonly (Part & { readonly method: readonly Method[] })[];
}

/**
 * @param root has descriptor.proto, and the files that declare custom options
 * @returns the file in one line
 * @throws {Error} if the bytes are no descriptor
 */
export function sourceOf(descriptor: string, root: protobuf.Root): string {
  const type = descriptorType(root, 'FileDescriptorProto');
  let file: File;
  try {
    file = type.toObject(type.decode(Buffer.from(descriptor, 'base64')), {
      enums: String,
      longs: String,
      arrays: true,
    }) as File;
  } catch {
    throw new Error('it is neither a .proto file nor a FileDescriptorProto in base64');
  }
  return new SourcePrinter(file, root).file();
}

const block = (head: string, ...lines: readonly (readonly string[])[]) =>
  `${head} { ${lines.flat().join(' ')} }`;
const brackets = (options: readonly string[]) => (options.length === 0 ? '' : ` [${options.join(', ')}]`);

function rangeOf({ start = 0, end = 0 }: Range, past: number): string {
  const last = end - past;
  if (last === start) return String(start);
  return `${start} to ${last >= (past === 1 ? MAX_FIELD_NUMBER : MAX_ENUM_NUMBER) ? 'max' : last}`;
}

class SourcePrinter {
  readonly #file: File;
  readonly #root: protobuf.Root;
  readonly #syntax: string;

  constructor(file: File, root: protobuf.Root) {
    this.#file = file;
    this.#root = root;
    this.#syntax = file.syntax || 'proto2';
  }

  file(): string {
    const file = this.#file;
    const markOf = (at: number) =>
      file.publicDependency.includes(at) ? 'public' : file.weakDependency.includes(at) ? 'weak' : '';
    const method = (each: Method) => {
      const [input, output] = [each.clientStreaming, each.serverStreaming].map(is => (is ? 'stream ' : ''));
      const head = `rpc ${each.name} (${input}${each.inputType}) returns (${output}${each.outputType})`;
      const options = this.#optionLines(each, 'MethodOptions');
      return options.length === 0 ? `${head};` : block(head, options);
    };
    return [
      this.#syntax === 'editions'
        ? `edition = "${file.edition?.replace('EDITION_', '')}";`
        : `syntax = ${literalOf(this.#syntax)};`,
      file.package ? `package ${file.package};` : '',
      ...file.dependency.map((name, at) => `import ${markOf(at)} ${literalOf(name)};`),
      ...this.#optionLines(file, 'FileOptions'),
      ...file.messageType
        .filter(each => !file.extension.some(field => impliedBy(field, [each])))
        .map(each => this.#message(`message ${each.name}`, each)),
      ...this.#declarations(file, file.messageType),
      ...file.service.map(each =>
        block(`service ${each.name}`, this.#optionLines(each, 'ServiceOptions'), each.method.map(method)),
      ),
    ].join(' ');
  }

  #options({ options }: Part, type: string): string[] {
    return printOptions(options, descriptorType(this.#root, type));
  }

  #optionLines(part: Part, type: string): string[] {
    return this.#options(part, type).map(option => `option ${option};`);
  }

  /** The enums and extensions. @param messages may be groups of these */
  #declarations({ enumType, extension }: Declaring, messages: readonly Message[]): string[] {
    const extendees = [...new Set(extension.map(({ extendee }) => extendee))];
    return [
      ...enumType.map(each => this.#enum(each)),
      ...extendees.map(name =>
        block(
          `extend ${name}`,
          extension.filter(({ extendee }) => extendee === name).map(field => this.#field(field, messages)),
        ),
      ),
    ];
  }

  #message(head: string, message: Message): string {
    const { extension, extensionRange, field: fields, nestedType, oneofDecl } = message;
    const implied = new Set([...fields, ...extension].map(field => impliedBy(field, nestedType)));
    const members: string[] = [];
    let printedCount = 0;
    // Some serializers count the entries of maps among the nested messages, so all keep their order.
    const printNested = (end: number) => {
      for (const each of nestedType.slice(printedCount, Math.max(0, end)))
        if (!implied.has(each)) members.push(this.#message(`message ${each.name}`, each));
      printedCount = Math.max(printedCount, end);
    };
    for (const field of fields) {
      printNested(nestedType.indexOf(impliedBy(field, nestedType)!));
      const oneof = oneofDecl[oneofOf(field) ?? -1];
      const group = oneof === undefined ? [field] : fields.filter(each => oneofOf(each) === oneofOf(field));
      if (group[0] !== field) continue;
      const lines = group.map(each => this.#field(each, nestedType));
      members.push(
        oneof === undefined
          ? lines[0]!
          : block(`oneof ${oneof.name}`, this.#optionLines(oneof, 'OneofOptions'), lines),
      );
    }
    printNested(nestedType.length);
    return block(
      head,
      this.#optionLines(message, 'MessageOptions'),
      this.#reserved(message, 1),
      members,
      extensionRange.map(range => `extensions ${rangeOf(range, 1)};`),
      this.#declarations(message, nestedType),
    );
  }

  #reserved({ reservedName, reservedRange }: Reserving, past: number): string[] {
    const names = this.#syntax === 'editions' ? reservedName : reservedName.map(literalOf);
    return [...reservedRange.map(range => rangeOf(range, past)), ...names].map(part => `reserved ${part};`);
  }

  #field(field: Field, messages: readonly Message[]): string {
    const { defaultValue, jsonName, name, number, type } = field;
    const fallback =
      type === 'TYPE_STRING'
        ? literalOf(defaultValue ?? '')
        : type === 'TYPE_BYTES'
          ? `"${defaultValue}"`
          : defaultValue;
    const rest = `= ${number}${brackets([
      ...(defaultValue === undefined ? [] : [`default = ${fallback}`]),
      ...(jsonName && jsonName !== jsonNameOf(name) ? [`json_name = ${literalOf(jsonName)}`] : []),
      ...this.#options(field, 'FieldOptions'),
    ])}`;
    const implied = impliedBy(field, messages);
    if (implied === undefined) return `${this.#labelOf(field)} ${typeOf(field)} ${name} ${rest};`;
    if (type === 'TYPE_GROUP')
      return this.#message(`${this.#labelOf(field)} group ${implied.name} ${rest}`, implied);
    return `map<${implied.field.map(typeOf).join(', ')}> ${name} ${rest};`;
  }

  #labelOf(field: Field): string {
    if (field.label === 'LABEL_REPEATED') return 'repeated';
    if (oneofOf(field) !== undefined) return '';
    if (this.#syntax === 'proto2') return field.label === 'LABEL_REQUIRED' ? 'required' : 'optional';
    return field.proto3Optional === true ? 'optional' : '';
  }

  #enum(type: Enum): string {
    const values = type.value.map(
      each => `${each.name} = ${each.number ?? 0}${brackets(this.#options(each, 'EnumValueOptions'))};`,
    );
    return block(
      `enum ${type.name}`,
      this.#optionLines(type, 'EnumOptions'),
      this.#reserved(type, 0),
      values,
    );
  }
}

const oneofOf = ({ oneofIndex, proto3Optional }: Field) => (proto3Optional === true ? undefined : oneofIndex);
const typeOf = ({ type = '', typeName }: Field) => typeName || type.replace('TYPE_', '').toLowerCase();

function impliedBy({ name, type, typeName = '' }: Field, messages: readonly Message[]): Message | undefined {
  const message = messages.find(each => `.${typeName}`.endsWith(`.${each.name}`));
  const isGroup = type === 'TYPE_GROUP' && message?.name.toLowerCase() === name;
  return isGroup || message?.options?.['mapEntry'] === true ? message : undefined;
}
