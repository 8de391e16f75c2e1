/* Sweeps of seeds and of moments. `npm test` runs a part of each; `npm test -- --all` runs them whole. */

const isFullSweep = process.env['ODRADEK_TEST_SWEEP'] !== 'short';

/** The number of seeds to run: all, or a tenth. */
export const seedCount = (all: number): number => (isFullSweep ? all : Math.ceil(all / 10));

/** The step of a sweep over moments or positions: it visits each, or every ninth, which may be odd or even. */
export const SWEEP_STEP = isFullSweep ? 1 : 9;
