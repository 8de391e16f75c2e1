import assert from 'node:assert/strict';
import fs from 'node:fs';
import { test } from 'node:test';
import { type Command, CommanderError } from 'commander';
import { parseSync } from 'oxc-parser';
import { globSync } from '../../scripts/files.ts';
import { parseToolLine } from '../../src/cli/kafka_tools/tool_line.ts';
import { buildProgram } from '../../src/cli/program.ts';
import { processTerminal } from '../../src/cli/terminal.ts';
import { failed } from '../../src/model/failure.ts';

/** A text of the product or its documents that may name commands. */
interface Text {
  readonly at: string;
  readonly text: string;
}

const silent = { write: () => undefined };
const program = buildProgram({
  terminal: { ...processTerminal(), program: 'odradek', stdout: silent, stderr: silent },
  exitCode: 0,
});
doNothing(program);

/** Lets all commands parse their lines, and then do nothing. */
function doNothing(command: Command): void {
  for (const each of command.commands) {
    if (each.commands.length === 0) each.action(() => undefined);
    doNothing(each);
  }
}

/** The strings of a source file. What is inserted into them is `X`. */
function textsOf(file: string): Text[] {
  const source = fs.readFileSync(file, 'utf8');
  if (!source.includes('odradek ')) return [];
  const found: Text[] = [];
  const visit = (node: unknown): void => {
    if (typeof node !== 'object' || node === null) return;
    const { type, value, quasis } = node as Record<string, unknown>;
    if ((type === 'Literal' || type === 'JSXText') && typeof value === 'string') {
      const isContinued = type === 'JSXText' && value.endsWith(' ');
      found.push({ at: file, text: isContinued ? `${value}X` : value });
    } else if (type === 'TemplateLiteral') {
      const parts = (quasis as { readonly value: { readonly cooked: string } }[]).map(
        each => each.value.cooked,
      );
      found.push({ at: file, text: parts.join('X') });
    }
    for (const each of Object.values(node)) visit(each);
  };
  visit(parseSync(file, source).program);
  return found;
}

/** The commands in a text: in quotes, at the start of a line, or after a colon. */
function commandsIn(text: string): string[] {
  const quoted = [...text.matchAll(/(["`])(?:\w+=\S+ )*(?:bin\/|npx )?odradek ([a-z-][^"`]*)\1/g)].map(
    ([, , line]) => line!,
  );
  const plain = [
    ...text.matchAll(/(?:^|: |\| )(?:bin\/|npx )?odradek ([a-z-].*?)(?= {2}|\. |\.$|$| [|&#>])/gm),
  ];
  return [...quoted, ...plain.map(([, line]) => line!)];
}

/** Splits a line as a shell does. */
function wordsOf(line: string): string[] {
  return [...line.matchAll(/(?:'[^']*'|"[^"]*"|[^\s'"])+/g)].map(([word]) => word.replaceAll(/['"]/g, ''));
}

/** The reason why the program refuses the line; undefined if it accepts it. */
function refusal(line: string): string | undefined {
  const ofTool = parseToolLine(wordsOf(line));
  if (ofTool !== undefined) return failed(ofTool) ? ofTool.message : undefined;
  try {
    program.parse(wordsOf(line), { from: 'user' });
    return undefined;
  } catch (error) {
    if (!(error instanceof CommanderError)) throw error;
    return error.exitCode === 0 ? undefined : error.message;
  }
}

test('the commands that the product advises run as they are printed', () => {
  const files = [...globSync('src', '.ts'), ...globSync('src', '.tsx')];
  // This file derives a key from such a text.
  const texts = files.filter(file => file !== 'src/console/access.ts').flatMap(textsOf);
  const named = texts.flatMap(({ at, text }) => commandsIn(text).map(line => ({ at, line })));
  assert.ok(named.length > 40, `only ${named.length} were found`);
  const wrong = named
    .map(({ at, line }) => [at, line, refusal(line)])
    .filter(([, , why]) => why !== undefined);
  assert.deepEqual(wrong, []);
});

test('the commands in the documents exist', () => {
  const documents = ['README.md', 'CONTRIBUTING.md', ...globSync('docs', '.md')];
  const named = documents.flatMap(at => commandsIn(fs.readFileSync(at, 'utf8')).map(line => ({ at, line })));
  assert.ok(named.length > 60, `only ${named.length} were found`);
  const wrong = named
    .map(({ at, line }) => [at, line, refusal(line)])
    // Sentences name commands without their arguments.
    .filter(
      ([, , why]) => why !== undefined && !/missing required argument|required option|outputHelp/.test(why!),
    );
  assert.deepEqual(wrong, []);
});
