import { asCalled } from '../program_name.ts';
import { type Painter, printablePainted } from './painter.ts';
import { paddingOf, shortenToWidth, widthOf } from './text_width.ts';

/** How to print a block. */
interface BlockStyle {
  /** Whether to include the additional columns of `-o wide`. */
  readonly isWide: boolean;
  /** The width of the terminal, to which tables shorten long values. Undefined if everything is shown. */
  readonly columns?: number | undefined;
  readonly paint: Painter;
  /** The word with which the user calls the program, for texts that name commands. */
  readonly program: string;
}

/** A part of a command's output for people. The text does not end with a newline. */
export interface Block {
  render(style: BlockStyle): string;
}

type Cell = string | number | bigint | boolean | null | undefined | readonly (number | string)[];

export interface Column<Row> {
  readonly header: string;
  readonly value: (row: Row, paint: Painter) => Cell;
  /** Whether the column is shown only with `-o wide`. */
  readonly isWide?: boolean;
  /** Whether the column is aligned to the right, as numbers are. */
  readonly isRight?: boolean;
  /** Whether the column is left out if it is empty in all rows. */
  readonly isOptional?: boolean;
  /** Whether a terminal that is too narrow shows only the beginning of long values. */
  readonly canBeShortened?: boolean;
  /** Whether the column has sentences: a terminal that is too narrow shows them below the row, in lines of their own. */
  readonly hasSentences?: boolean;
}

const GAP = '   ';
/** Shown for an empty cell. */
const EMPTY = '-';

/** Stands for the rest of a value that is shortened. */
const ELLIPSIS = '…';
/** Values are not shortened to fewer characters. */
const MIN_SHORTENED_WIDTH = 16;

/** Begins the lines below a row. */
const INDENT = '    ';

/** Makes a table with headers. Each column is as wide as its widest cell. */
export function table<Row>(
  columns: readonly Column<Row>[],
  rows: readonly Row[],
  { empty }: { readonly empty: string },
): Block {
  return {
    render({ columns: most, isWide, paint, program }) {
      if (rows.length === 0) return wrapped(asCalled(empty, program), '', most);
      const isEmpty = ({ value }: Column<Row>) => rows.every(row => cellText(value(row, paint)) === EMPTY);
      const shown = columns.filter(
        column => (isWide || column.isWide !== true) && !(column.isOptional === true && isEmpty(column)),
      );
      const lines = [
        shown.map(({ header }) => paint.bold(header)),
        ...rows.map(row => shown.map(({ value }) => cellText(value(row, paint)))),
      ];
      const widest = () => shown.map((_, index) => Math.max(...lines.map(line => widthOf(line[index]!))));
      let whole = widest();
      const sentences = shown.findIndex(column => column.hasSentences === true);
      let below: readonly string[] = [];
      if (sentences >= 0 && most !== undefined && lineWidth(whole) > most) {
        shown.splice(sentences, 1);
        below = lines.map(line => line.splice(sentences, 1)[0]!);
        whole = widest();
      }
      const widths = most === undefined ? whole : shortenedWidths(shown, whole, most);
      const isShortened = widths.some((width, index) => width < whole[index]!);
      const text = lines
        .map((line, row) =>
          line
            .map((cell, index) => {
              const width = widths[index]!;
              const fitted =
                widthOf(cell) > width ? shortenToWidth(cell, width - ELLIPSIS.length) + ELLIPSIS : cell;
              const padding = paddingOf(fitted, width);
              return shown[index]!.isRight === true ? padding + fitted : fitted + padding;
            })
            .join(GAP)
            .trimEnd()
            .concat(
              row === 0 || below.length === 0 ? '' : `\n${INDENT}${wrapped(below[row]!, INDENT, most)}`,
            ),
        )
        .join('\n');
      return isShortened
        ? `${text}\n${paint.dim(`${ELLIPSIS} marks values that are cut: -o json shows them whole.`)}`
        : text;
    },
  };
}

const lineWidth = (widths: readonly number[]): number =>
  widths.reduce((sum, width) => sum + width, GAP.length * (widths.length - 1));

/** A word, or a command in quotes, which stays in one line so that it can be copied. */
const WORD = /(?:"[^"]*"|\S)+/g;

/**
 * Breaks a text between words into lines that fit into a terminal. A longer word gets a line of its own.
 * @param indent precedes every line; that of the first one is printed already
 */
function wrapped(text: string, indent: string, most = Infinity): string {
  if (indent.length + widthOf(text) <= most) return text;
  const lines: string[] = [];
  for (const word of text.match(WORD) ?? []) {
    const longer = `${lines.at(-1)} ${word}`;
    if (lines.length > 0 && indent.length + widthOf(longer) <= most) lines[lines.length - 1] = longer;
    else lines.push(word);
  }
  return lines.join(`\n${indent}`);
}

/** Shares what the other columns leave of a line among those that can be shortened. */
function shortenedWidths(
  columns: readonly { readonly canBeShortened?: boolean }[],
  whole: readonly number[],
  most: number,
): number[] {
  const widths = [...whole];
  const open = [...whole.keys()].filter(index => columns[index]!.canBeShortened === true);
  open.sort((one, other) => whole[one]! - whole[other]!);
  let left = most - GAP.length * (whole.length - 1);
  for (const [index, width] of whole.entries()) if (!open.includes(index)) left -= width;
  for (const [at, index] of open.entries()) {
    const share = Math.max(MIN_SHORTENED_WIDTH, Math.floor(left / (open.length - at)));
    widths[index] = Math.min(whole[index]!, share);
    left -= widths[index]!;
  }
  return widths;
}

function cellText(cell: Cell): string {
  if (cell === null || cell === undefined || cell === '') return EMPTY;
  if (typeof cell === 'object') return cellText(cell.join(','));
  // Names and values can contain line breaks, which would break the table.
  return typeof cell === 'string' ? printablePainted(cell.replaceAll(/[\r\n\t]/g, ' ')) : String(cell);
}

/** Makes a list of names with values, one per line. */
export function facts(pairs: readonly (readonly [string, Cell])[]): Block {
  return {
    render({ columns, paint }) {
      const width = Math.max(...pairs.map(([name]) => widthOf(name)));
      const indent = ' '.repeat(width + GAP.length);
      return pairs
        .map(([name, value]) => {
          const shown = wrapped(cellText(value), indent, columns);
          return `${paint.bold(name + paddingOf(name, width))}${GAP}${shown}`;
        })
        .join('\n');
    },
  };
}

/** Adds a title to a block. */
export function titled(title: string, block: Block): Block {
  return { render: style => `${style.paint.bold(title)}\n${block.render(style)}` };
}

export function text(content: string): Block {
  return {
    render: ({ columns, program }) =>
      printablePainted(asCalled(content, program))
        .split('\n')
        .map(line => wrapped(line, '', columns))
        .join('\n'),
  };
}
