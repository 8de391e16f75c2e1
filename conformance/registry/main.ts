import { killAllAtExit } from '../../harness/children.ts';
import { runProgram } from '../support/program.ts';
import { cases } from './cases.ts';

killAllAtExit();
await runProgram(cases);
