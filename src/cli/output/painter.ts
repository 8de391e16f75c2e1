import { printableLines } from '../../model/printable.ts';
import type { TextStream } from '../terminal.ts';

/** Colours text, unless colours are turned off. The colours are placeholders until {@link forTerminal}. */
export interface Painter {
  bold(text: string): string;
  dim(text: string): string;
  good(text: string): string;
  warning(text: string): string;
  bad(text: string): string;
}

/**
 * A number that differs in each run, so that no client's text passes for a colour of ours. It has the form of a colour's
 * parameters, which take no width.
 */
const KEY = Array.from({ length: 4 }, () => Math.floor(Math.random() * 10_000)).join(';');
const PLACEHOLDER = new RegExp(`(\u001b\\[${KEY};\\d+m)`);

function painter(paint: (text: string, on: number, off: number) => string): Painter {
  return {
    bold: text => paint(text, 1, 22),
    dim: text => paint(text, 2, 22),
    good: text => paint(text, 32, 39),
    warning: text => paint(text, 33, 39),
    bad: text => paint(text, 31, 39),
  };
}

const PLAIN = painter(text => text);
const COLOURED = painter((text, on, off) => `\u001b[${KEY};${on}m${text}\u001b[${KEY};${off}m`);

/** Uses colours only on a terminal, and not if the user has set NO_COLOR (https://no-color.org). */
export function painterFor(stream: TextStream, environment: NodeJS.ProcessEnv): Painter {
  const isWanted = stream.isTTY === true && !environment['NO_COLOR'] && environment['TERM'] !== 'dumb';
  return isWanted || environment['FORCE_COLOR'] === '1' ? COLOURED : PLAIN;
}

/** Makes a text printable and keeps its colours, so that its width can be measured. */
export function printablePainted(text: string): string {
  return text
    .split(PLACEHOLDER)
    .map((part, at) => (at % 2 === 0 ? printableLines(part) : part))
    .join('');
}

/** The text as it is printed: its only escape sequences are the colours of a {@link Painter}. */
export function forTerminal(text: string): string {
  return printablePainted(text).replaceAll(`\u001b[${KEY};`, '\u001b[');
}
