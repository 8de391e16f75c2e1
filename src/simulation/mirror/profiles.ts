const BASE = {
  chaosMs: 36_000,
  faultEveryMs: [2_000, 5_000],
  writeEveryMs: 400,
  adminEveryMs: 5_000,
  hasTables: true,
  hasStandby: true,
} as const;

export const MIRROR_PROFILES = {
  /** Two clusters take turns as primary and standby, with faults in both and on the link between them. */
  mirror: {
    ...BASE,
    shapes: [
      [3, 0, 0],
      [3, 0, 0],
      [1, 0, 0],
      [0, 1, 3],
    ],
    weights: [
      {
        kill: 3,
        'power cut': 4,
        blackout: 0.3,
        pause: 2,
        restart: 1,
        partition: 2,
        'one-way partition': 2,
        loss: 1,
        'slow links': 2,
        resets: 2,
        'stalled connections': 2,
      },
    ],
  },
  /** The same with single nodes whose power fails often, so that the source loses records that were copied. */
  divergence: {
    ...BASE,
    shapes: [[1, 0, 0]],
    faultEveryMs: [5_000],
    weights: [{ 'power cut': 3, 'one-way partition': 1 }],
  },
  /** The same with rare faults, so that a switch gets through while the copy is behind or a group commits. */
  switches: {
    ...BASE,
    chaosMs: 3_000,
    shapes: [[1, 0, 0]],
    faultEveryMs: [20_000],
    weights: [{ resets: 1 }],
  },
} as const;
