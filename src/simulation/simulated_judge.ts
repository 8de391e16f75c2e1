import type { Clock } from '../model/ports.ts';
import { wait } from '../model/wait.ts';
import type { SchemaJudge } from '../registry/schema_judge.ts';
import { answerOf } from '../schema/rules/answers.ts';
import { SchemaProblem } from '../schema/schema_problem.ts';

const ANSWER_MS = 2;

/** Parses schemas in this process. An answer takes a moment, in which the registry's state can change. */
export function simulatedJudge(clock: Clock): SchemaJudge {
  return {
    async ask(name, asked) {
      await wait(clock, ANSWER_MS);
      try {
        return answerOf(name, asked);
      } catch (error) {
        return new SchemaProblem((error as Error).message, 'invalid');
      }
    },
    close() {},
  };
}
