import type { RoomDescription } from '../../log/space/space_watch.ts';
import { gauges, type MetricFamily } from '../../monitor/metric.ts';
import type { Feature } from './feature.ts';

/** The watch over free disk space. A full log directory hands its partitions to replicas with room. */
export const SPACE: Feature = {
  apis: [],
  start: ({ impairments }, { directories }) => {
    directories.space.start((directoryId, isFull) => {
      // A directory that has only the metadata log has no partitions to hand over.
      const hasLogs = directories.onlineDirectoryIds.includes(directoryId);
      if (hasLogs) impairments.set('disk-full', directoryId, isFull);
    });
    return { services: {}, metrics: () => spaceMetrics(directories.space.describe()) };
  },
};

function* spaceMetrics(rooms: readonly RoomDescription[]): Iterable<MetricFamily> {
  yield gauges(
    {
      name: 'odradek_log_directory_full',
      help: '1 while a directory takes no new records for lack of space, else 0.',
    },
    rooms.map(({ isFull, path }) => ({ labels: { logDirectory: path }, value: isFull ? 1 : 0 })),
  );
  yield gauges(
    {
      name: 'odradek_log_directory_reserve_bytes',
      help: 'Free bytes below which a directory takes no new records.',
    },
    rooms.map(({ path, reserveBytes }) => ({ labels: { logDirectory: path }, value: reserveBytes })),
  );
}
