/* Sweeps of seeds. `npm test` runs a part of each; `npm test -- --all` runs them whole. */

const isFullSweep = process.env['ODRADEK_TEST_SWEEP'] !== 'short';

/** The number of seeds to run: all, or a tenth. */
export const seedCount = (all: number): number => (isFullSweep ? all : Math.ceil(all / 10));
