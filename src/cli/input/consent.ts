import readline from 'node:readline';
import { type Command, Option } from 'commander';
import { ExitCode, Misuse } from '../exit_codes.ts';
import type { Action } from '../run_action.ts';
import type { Terminal } from '../terminal.ts';

/*
 * Commands that delete or move something ask first on a terminal. Where nobody can answer they do what scripts expect of
 * them: some act, others only show what they would change. --execute and --dry-run choose that everywhere.
 */

interface ConsentOptions {
  readonly execute?: boolean;
  readonly dryRun?: boolean;
  readonly needsAnswer?: boolean;
}

interface Consent {
  /** Follows the list of what would change. */
  readonly question: string;
  /** Whether the command acts where nobody can answer. */
  readonly actsUnasked?: boolean;
  /** The option without which the command destroys nothing, and acts at once. */
  readonly onlyWith?: string;
}

/** Adds the options of commands that ask first. */
export function withConsent(command: Command): Command {
  return command
    .option('--execute', 'make the changes without a question')
    .option('--dry-run', 'only show what would change')
    .addOption(new Option('--needs-answer', 'fail where nobody can answer, as kafka-acls does').hideHelp());
}

/**
 * Lets an action ask first. Without `execute` the action only shows what it would change, and announces that there is
 * something with {@link CommandContext.proposes}.
 */
export function asksFirst<Args extends readonly unknown[], Options extends { readonly execute?: boolean }>(
  action: Action<Args, Options>,
  { actsUnasked = false, onlyWith, question }: Consent,
): Action<Args, Options & ConsentOptions> {
  return async (context, args, options) => {
    const { dryRun = false, execute = false } = options;
    if (dryRun && execute) return new Misuse('Use either --execute or --dry-run');
    const run = (isMeant: boolean) => action(context, args, { ...options, execute: isMeant });
    if (execute || dryRun) return await run(execute);
    const isHarmless = onlyWith !== undefined && !(onlyWith in options);
    if (options.needsAnswer === true && !canAnswer(context.terminal))
      return new Misuse('Nobody can answer the question, so nothing was changed: add --force');
    if (isHarmless || !canAnswer(context.terminal)) return await run(actsUnasked);
    const { hasProposal, result } = await context.preview(() => run(false));
    if (!hasProposal) return result;
    const isPossible = result === undefined || result === ExitCode.ok;
    if (isPossible && (await isYes(context.terminal, question))) return await run(true);
    context.note('Nothing was changed.');
    return isPossible ? ExitCode.failed : result;
  };
}

const canAnswer = ({ stderr, stdin }: Terminal): boolean => stdin.isTTY === true && stderr.isTTY === true;

async function isYes({ stderr, stdin }: Terminal, question: string): Promise<boolean> {
  stderr.write(`\n${question} [y/N] `);
  const lines = readline.createInterface({ input: stdin, terminal: false });
  try {
    for await (const line of lines) return /^\s*y(es)?\s*$/i.test(line);
    stderr.write('\n');
    return false;
  } finally {
    lines.close();
  }
}
