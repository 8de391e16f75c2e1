import { isUtf8 } from 'node:buffer';
import { TextDecoder } from 'node:util';
import type { Misuse } from '../exit_codes.ts';
import { splitStream } from './record_input.ts';

type Chunks = AsyncIterable<Buffer | string>;

const NEWLINE = 0x0a;
const RETURN = 0x0d;
const UTF_8_BOM = Buffer.from('\uFEFF');
const UTF_16_BOMS = { 'utf-16le': Buffer.from([0xff, 0xfe]), 'utf-16be': Buffer.from([0xfe, 0xff]) };

/**
 * Splits a text into lines, without what tells only how the file was saved: a byte-order mark, and `\r` if all lines end
 * in `\r\n`. The bytes of the lines stay as they are. `warn` gets a text about lines that are probably not as intended.
 */
export async function* splitLines(
  chunks: Chunks,
  warn: (text: string) => void,
): AsyncGenerator<Buffer | Misuse> {
  const ends = new LineEnds();
  let number = 0;
  let [isMixed, isEncoded] = [false, false];
  for await (const piece of splitStream(ends.watched(withoutByteOrderMark(chunks)), Buffer.of(NEWLINE))) {
    if (!Buffer.isBuffer(piece)) {
      yield piece;
      return;
    }
    number++;
    const hasReturn = piece.at(-1) === RETURN;
    if (!ends.areKnown && piece.includes(RETURN)) {
      isMixed = true;
      warn('The input has no \\n, so it is a single record. If its lines end in \\r, use -D "\\r"');
    }
    if (hasReturn && !ends.haveReturns && !isMixed) {
      isMixed = true;
      warn(`Line ${number} ends in \\r, and others do not: its \\r is sent as a part of the value`);
    }
    if (!isEncoded && !isUtf8(piece)) {
      isEncoded = true;
      warn(
        `Line ${number} is not valid UTF-8 and is sent as it is. If it is text in another encoding, convert the file first: iconv -f WINDOWS-1252 -t UTF-8`,
      );
    }
    yield hasReturn && ends.haveReturns ? piece.subarray(0, -1) : piece;
  }
}

/** Removes a byte-order mark. Text in UTF-16, which one announces, becomes UTF-8. */
export async function* withoutByteOrderMark(chunks: Chunks): AsyncGenerator<Buffer> {
  let start: Buffer | undefined = Buffer.alloc(0);
  let decoder: TextDecoder | undefined;
  for await (const chunk of chunks) {
    let bytes = typeof chunk === 'string' ? Buffer.from(chunk) : chunk;
    if (start !== undefined) {
      bytes = Buffer.concat([start, bytes]);
      start = isUndecided(bytes) ? bytes : undefined;
      if (start !== undefined) continue;
      decoder = decoderFor(bytes);
      if (bytes.subarray(0, UTF_8_BOM.length).equals(UTF_8_BOM)) bytes = bytes.subarray(UTF_8_BOM.length);
    }
    yield decoder === undefined ? bytes : Buffer.from(decoder.decode(bytes, { stream: true }));
  }
  if (start !== undefined) yield start;
}

/** Whether more bytes must tell if there is a byte-order mark: its rest, and for UTF-16 also a character. */
function isUndecided(bytes: Buffer): boolean {
  const boms = [UTF_8_BOM, ...Object.values(UTF_16_BOMS)];
  const bom = boms.find(each => each.subarray(0, bytes.length).equals(bytes.subarray(0, each.length)));
  if (bom === undefined) return false;
  return bytes.length < (bom === UTF_8_BOM ? bom.length : bom.length + 2);
}

/** Binary data may begin like a byte-order mark, but hardly continues as valid UTF-16 with characters of ASCII. */
function decoderFor(bytes: Buffer): TextDecoder | undefined {
  for (const [encoding, bom] of Object.entries(UTF_16_BOMS)) {
    if (!bytes.subarray(0, bom.length).equals(bom)) continue;
    try {
      const text = new TextDecoder(encoding, { fatal: true }).decode(bytes, { stream: true });
      if (/[\n\r -~]/.test(text)) return new TextDecoder(encoding);
    } catch {
      return undefined;
    }
  }
  return undefined;
}

/** Learns how lines end from the first chunk with a line end: waiting for more would delay records that are typed. */
class LineEnds {
  #haveReturns: boolean | undefined;

  /** Whether a line has ended. */
  get areKnown(): boolean {
    return this.#haveReturns !== undefined;
  }

  /** Whether `\r` belongs to the ends of lines. */
  get haveReturns(): boolean {
    return this.#haveReturns === true;
  }

  async *watched(chunks: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
    let last: number | undefined;
    for await (const chunk of chunks) {
      if (this.#haveReturns === undefined) {
        for (let at = chunk.indexOf(NEWLINE); at >= 0; at = chunk.indexOf(NEWLINE, at + 1)) {
          this.#haveReturns = (at === 0 ? last : chunk[at - 1]) === RETURN;
          if (!this.#haveReturns) break;
        }
        last = chunk.at(-1) ?? last;
      }
      yield chunk;
    }
  }
}
