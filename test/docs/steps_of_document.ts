/** A block of code in a document, between its lines of three ticks. */
export interface Block {
  /** The text after the first three ticks. */
  readonly info: string;
  readonly text: string;
  /** The line of the document that it begins on. */
  readonly line: number;
}

/** Something that a reader does, with what the document says it prints. */
export interface Step {
  readonly block: Block;
  readonly heading: string;
  readonly expected: readonly Block[];
}

/** Where a block belongs. */
interface Place {
  readonly machines: readonly string[];
  /** The file that the block is the content of; undefined for commands. */
  readonly file: string | undefined;
}

const MACHINE = '(?:log\\d|the workstation)';
const PLACE = new RegExp(`^# (?:On|(/\\S+) on) (${MACHINE}(?:(?:, | and )${MACHINE})*)\\n`);

/** The place in a block's first line, which rendered Markdown shows: `# On log1 and log2`, or `# /etc/FILE on log1`. */
export function placeOf({ text }: Block): Place | undefined {
  const [, file, names] = PLACE.exec(text) ?? [];
  return names === undefined ? undefined : { machines: names.replace('the ', '').split(/, | and /), file };
}

/** The steps of a document in their order: each block is one, and the blocks of `text` after it are what it prints. */
export function readSteps(markdown: string): Step[] {
  const steps: (Step & { readonly expected: Block[] })[] = [];
  let heading = '';
  let open: { info: string; lines: string[]; line: number } | undefined;
  for (const [index, line] of markdown.split('\n').entries()) {
    if (open === undefined) {
      if (line.startsWith('## ')) heading = line.slice(3);
      if (line.startsWith('```')) open = { info: line.slice(3).trim(), lines: [], line: index + 1 };
    } else if (line === '```') {
      const block = { info: open.info, text: open.lines.join('\n'), line: open.line };
      if (block.info.startsWith('text')) steps.at(-1)!.expected.push(block);
      else steps.push({ block, heading, expected: [] });
      open = undefined;
    } else {
      open.lines.push(line);
    }
  }
  return steps;
}

/** A text of the document as a pattern of what is printed: `…` is anything, on a line of its own any lines. */
export function patternOf(text: string, { isWhole }: { readonly isWhole: boolean }): RegExp {
  const lines = text
    .trim()
    .split('\n')
    .map(line => (line === '…' ? '(?:.*\\n)*?' : `${line.trim().split('…').map(literal).join('.*')}[ ]*\\n`));
  const body = lines.map(line => (line.startsWith('(?:') ? line : `[ ]*${line}`)).join('');
  return new RegExp(isWhole ? `^${body}$` : body);
}

function literal(text: string): string {
  // Columns are as wide as what is in them.
  return text.replace(/[\\^$.*+?()[\]{}|/]/g, '\\$&').replace(/ +/g, ' +');
}
