/** The size of a column in a table, and whether the table may leave it out. */
export interface ColumnSize {
  /** Columns without a width share what the others leave. */
  readonly width?: `${number}px`;
  /** The least width of a column without `width`, in pixels. It is also the column's part of the remaining space. */
  readonly least?: number;
  /** Hidden where the table is too narrow. */
  readonly isWide?: boolean;
  /** Hidden before the wide columns are. */
  readonly isExtra?: boolean;
}

interface Fit<Column> {
  /** Whether a row is a block of lines instead, because not even the necessary columns fit. */
  readonly isStacked: boolean;
  readonly columns: readonly Column[];
  /** The widths of the columns in pixels; empty if stacked. */
  readonly widths: readonly number[];
}

const LEAST = 170;

/** Chooses the columns that fit into a table: none is narrower than its content needs. */
export function fitColumns<Column extends ColumnSize>(
  columns: readonly Column[],
  width: number,
): Fit<Column> {
  let shown = columns;
  while (needed(shown) > width) {
    const dropped =
      shown.findLast(({ isExtra }) => isExtra === true) ?? shown.findLast(({ isWide }) => isWide === true);
    if (dropped === undefined) {
      return { isStacked: true, columns: columns.filter(({ isExtra }) => isExtra !== true), widths: [] };
    }
    shown = shown.filter(column => column !== dropped);
  }
  const shared = shown.reduce((sum, column) => sum + (isFlexible(column) ? leastOf(column) : 0), 0);
  const rest = width - needed(shown);
  const widths = shown.map(
    column => leastOf(column) + (isFlexible(column) ? (rest * leastOf(column)) / shared : 0),
  );
  return { isStacked: false, columns: shown, widths };
}

function isFlexible({ width }: ColumnSize): boolean {
  return width === undefined;
}

function leastOf({ least, width }: ColumnSize): number {
  return width === undefined ? (least ?? LEAST) : Number.parseFloat(width);
}

function needed(columns: readonly ColumnSize[]): number {
  return columns.reduce((sum, column) => sum + leastOf(column), 0);
}
