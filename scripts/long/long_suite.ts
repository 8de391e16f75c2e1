/*
 * Runs steps one after the other, also after a failure, and saves the result of each. A later run on the same code skips
 * the steps that have a result. Exits with 0 if all passed, 1 if not, 2 for a misuse, and 130 after an interrupt.
 */
import { Argument, Command } from 'commander';
import { codeVersion } from './code_version.ts';
import { Progress, type Result } from './progress.ts';
import { runStep, type Step } from './step.ts';

interface LongSuite {
  /** The checkout, in which the steps run. */
  readonly root: string;
  /** The folder for results and logs. Git must ignore it. */
  readonly folder: string;
  /** Runs before the first step of each run, so that no step tests the build of other code. */
  readonly build: Step;
  readonly steps: readonly Step[];
}

export async function runLongSuite(suite: LongSuite): Promise<void> {
  const command: Command = new Command('npm run test:long --')
    .description('Runs the steps that have no result for this commit and these uncommitted changes yet.')
    .addArgument(
      new Argument('[steps...]', 'run only these, also if they have a result').choices(
        suite.steps.map(({ name }) => name),
      ),
    )
    .option('--list', 'print the steps with their results and commands, and run nothing')
    .option('--restart', 'forget the results first')
    .exitOverride(({ exitCode }) => process.exit(exitCode === 0 ? 0 : 2))
    .parse();
  const { list, restart } = command.opts<{ list?: true; restart?: true }>();
  const isNamed = command.args.length > 0;
  const steps = suite.steps.filter(({ name }) => !isNamed || command.args.includes(name));
  let version: string;
  try {
    version = codeVersion(suite.root);
  } catch (error) {
    command.error(
      `Cannot tell which code is in ${suite.root}. Run this in a clone made by git.\n${(error as Error).message}`,
    );
  }
  const progress = new Progress(suite.folder, version);
  if (list) return printSteps(steps, progress, step => step.command.join(' '));

  if (restart || isNamed) for (const step of steps) progress.forget(step);
  const open = steps.filter(step => progress.resultOf(step) === undefined);
  console.log(`${open.length} of ${steps.length} steps to run; results and logs are in ${progress.folder}`);
  const interrupt = watchSignals();
  const problem =
    open.length === 0 ? undefined : await runSteps(open, { suite, version, progress, interrupt });
  const isGood = printSummary(steps, progress, problem);
  process.exitCode = interrupt.aborted ? 130 : isGood ? 0 : 1;
}

function watchSignals(): AbortSignal {
  const controller = new AbortController();
  // A step has a session of its own, so the terminal's signals reach only this process.
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) process.on(signal, () => controller.abort());
  // The same signal may have ended the terminal, or the program that reads the output.
  process.stdout.on('error', () => controller.abort());
  return controller.signal;
}

interface Run {
  readonly suite: LongSuite;
  readonly version: string;
  readonly progress: Progress;
  readonly interrupt: AbortSignal;
}

/** @returns the problem that ended the run early, if there was one. An interrupt is none */
async function runSteps(
  steps: readonly Step[],
  { suite, version, progress, interrupt }: Run,
): Promise<string | undefined> {
  for (const step of [suite.build, ...steps]) {
    console.log(`\n== ${step.name}`);
    const startedMs = performance.now();
    const hasPassed = await runStep(step, { cwd: suite.root, logPath: progress.logOf(step), interrupt });
    if (interrupt.aborted) break;
    if (codeVersion(suite.root) !== version)
      return `The code changed during the step ${step.name}, so its result does not count. Undo the change to resume (see "git status"), or start again to test the new code.`;
    if (step !== suite.build)
      progress.save(step, { hasPassed, seconds: (performance.now() - startedMs) / 1000 });
    else if (!hasPassed) return `The build failed, so no step has run. See ${progress.logOf(step)}`;
  }
  return undefined;
}

function describe(result: Result | undefined): string {
  if (result === undefined) return 'not run';
  return `${result.hasPassed ? 'passed' : 'FAILED'} in ${(result.seconds / 60).toFixed(1)} min`;
}

function printSteps(steps: readonly Step[], progress: Progress, remarkOf: (step: Step) => string): void {
  const width = Math.max(...steps.map(({ name }) => name.length));
  for (const step of steps) {
    const result = describe(progress.resultOf(step));
    console.log(`${step.name.padEnd(width)}  ${result.padEnd(19)}  ${remarkOf(step)}`.trimEnd());
  }
}

/** @returns whether all steps have passed */
function printSummary(steps: readonly Step[], progress: Progress, problem: string | undefined): boolean {
  const withResult = (hasPassed: boolean | undefined) =>
    steps.filter(step => progress.resultOf(step)?.hasPassed === hasPassed);
  const [passed, failed, open] = [withResult(true), withResult(false), withResult(undefined)];
  console.log('\n== summary');
  printSteps(steps, progress, step => (failed.includes(step) ? progress.logOf(step) : ''));
  if (failed.length > 0)
    console.log(
      `To repeat the failed steps: npm run test:long -- ${failed.map(({ name }) => name).join(' ')}`,
    );
  if (problem !== undefined) console.log(`FAILED: ${problem}`);
  else if (open.length > 0) console.log('Interrupted. "npm run test:long" resumes.');
  const failures = failed.length + (problem === undefined ? 0 : 1);
  console.log(
    `${passed.length} passed, ${failures} failed${open.length === 0 ? '' : `, ${open.length} not run`}`,
  );
  return passed.length === steps.length;
}
