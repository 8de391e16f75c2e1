import { killAllAtExit } from '../../harness/children.ts';
import { runProgram } from '../support/program.ts';
import { cases, olderReleaseCases } from './cases.ts';

// Nodes are in groups of processes of their own: they must not outlive the program.
killAllAtExit();
await runProgram({ ...cases, ...olderReleaseCases('second'), ...olderReleaseCases('third') });
