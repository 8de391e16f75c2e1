/* Tables in Markdown, and the figures in them. */

/** @param widths of the columns, for rows that are printed one by one. The first is aligned left, the others right */
export function tableRow(cells: readonly string[], widths: readonly number[] = []): string {
  const padded = cells.map((cell, at) =>
    at === 0 ? cell.padEnd(widths[0] ?? 0) : cell.padStart(widths[at] ?? 0),
  );
  return `| ${padded.join(' | ')} |`;
}

/** @returns a function that prints a row at once, so that a slow benchmark shows its results as they come */
export function rowPrinter(...widths: number[]): (...cells: string[]) => void {
  return (...cells) => console.log(tableRow(cells, widths));
}

export function rounded(value: number): string {
  return value >= 100 ? value.toFixed(0) : value >= 10 ? value.toFixed(1) : value.toFixed(2);
}
