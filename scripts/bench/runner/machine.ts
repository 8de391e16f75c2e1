/* The machine on which figures were measured. */
import os from 'node:os';

/** Saved results are compared by this text. */
export const describeMachine = (): string =>
  `${os.availableParallelism()} × ${os.cpus()[0]?.model}, ${os.type()} ${os.arch()}, Node ${process.version}`;

/** The load average of the last minute, which shows whether other programs were busy. */
export const machineLoad = (): string => os.loadavg()[0]!.toFixed(1);
