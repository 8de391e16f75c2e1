const BASE = {
  chaosMs: 15_000,
  faultEveryMs: [1_500, 4_000],
  writeEveryMs: 4_000,
  adminEveryMs: 5_000,
  weights: [
    {
      kill: 3,
      'power cut': 3,
      pause: 2,
      restart: 1,
      partition: 3,
      'one-way partition': 2,
      'stalled connections': 3,
    },
  ],
} as const;

export const DISASTER_PROFILES = {
  /** Two of three machines are lost in a healthy cluster. No record, offset or transaction may be missing. */
  recovery: { ...BASE, shapes: [[3, 0, 0]], hasTransactions: true, disaster: 'clean' },
  /** The majority is lost amid faults, perhaps with the metadata. The report must name what is missing. */
  ruins: {
    ...BASE,
    shapes: [
      [3, 0, 0],
      [3, 0, 0],
      [5, 0, 0],
      [3, 0, 2],
      [0, 3, 3],
    ],
    disaster: 'anytime',
  },
} as const;
