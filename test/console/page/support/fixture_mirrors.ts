import type { Mirrors } from '../../../../src/console/api/mirrors.ts';

export const MIRRORS: Mirrors = {
  items: [
    {
      name: 'standby',
      state: 'running',
      source: 'east1:9092',
      sourceClusterId: 'q1Sh9ISiTwGQzrLJwE8yVg',
      topicPattern: '.*',
      excludePattern: null,
      isAtQuota: false,
      groupPattern: '.*',
      copiesAcls: false,
      throttleBytesPerSecond: 50_000_000,
      lagRecords: null,
      lagSeconds: 340,
      offsetsAgeSeconds: 2,
      problems: [],
      topics: [
        {
          name: 'orders',
          state: 'mirroring',
          skippedCount: 0,
          unreadBy: [],
          partitionCount: 6,
          lagRecords: 120,
          lagSeconds: 0.2,
          problem: null,
        },
        {
          name: 'payments',
          state: 'stopped',
          skippedCount: 0,
          unreadBy: [],
          partitionCount: 3,
          lagRecords: null,
          lagSeconds: 340,
          problem: 'Partition 1, at offset 5120: the source has deleted records before they were copied',
        },
      ],
    },
  ],
};
