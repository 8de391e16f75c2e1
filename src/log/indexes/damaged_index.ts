import { DiskError } from '../../model/ports.ts';

/** An index was valid when the log was opened, and is not any more. The call has changed nothing, and may be repeated. */
export class DamagedIndex extends DiskError {
  readonly problem: string;

  constructor(path: string, problem: string) {
    super('EIO', path, `The index ${path} is damaged: ${problem}`);
    this.problem = problem;
  }
}
