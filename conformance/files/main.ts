import { killAllAtExit } from '../../harness/children.ts';
import { runProgram } from '../support/program.ts';
import { cases, secondReleaseCases } from './cases.ts';

// Nodes are in groups of processes of their own: they must not outlive the program.
killAllAtExit();
await runProgram({ ...cases, ...secondReleaseCases });
