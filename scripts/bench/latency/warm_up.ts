/** The figures of one round, such as CPU time and latency. Less is better. */
type Round = readonly number[];

const WINDOW = 2;
const LEAST_GAIN = 0.03;

export interface WarmUp {
  readonly seconds: number;
  /** False if the time was over while the figures still improved. */
  readonly isWarm: boolean;
}

/** Whether no figure of the last rounds is clearly better than its best value before them. */
export function hasStoppedImproving(rounds: readonly Round[]): boolean {
  if (rounds.length <= WINDOW) return false;
  return rounds[0]!.every((_, figure) => {
    const values = rounds.map(round => round[figure]!);
    return Math.min(...values.slice(-WINDOW)) > (1 - LEAST_GAIN) * Math.min(...values.slice(0, -WINDOW));
  });
}

export async function warmUp(
  round: () => Promise<Round>,
  { minSeconds, maxSeconds }: { readonly minSeconds: number; readonly maxSeconds: number },
): Promise<WarmUp> {
  const rounds: Round[] = [];
  const startedMs = performance.now();
  for (;;) {
    rounds.push(await round());
    const seconds = Math.round((performance.now() - startedMs) / 1000);
    const isWarm = seconds >= minSeconds && hasStoppedImproving(rounds);
    if (isWarm || seconds >= maxSeconds) return { seconds, isWarm };
  }
}
