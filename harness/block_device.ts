/* The block device below a folder, on Linux: its count of writes, and limits like those of a cloud volume. */
import fs from 'node:fs';
import path from 'node:path';

/** `MAJOR:MINOR`; undefined if the folder is on no block device. */
function deviceOf(folder: string): string | undefined {
  const { dev } = fs.statSync(folder, { bigint: true });
  const device = `${(dev >> 8n) & 0xfffn}:${(dev & 0xffn) | ((dev >> 12n) & 0xfff00n)}`;
  return fs.existsSync(`/sys/dev/block/${device}`) ? device : undefined;
}

/** The writes and flushes that the device has completed, for all programs. */
export function deviceWrites(folder: string): number | undefined {
  const device = deviceOf(folder);
  if (device === undefined) return undefined;
  return Number(fs.readFileSync(`/sys/dev/block/${device}/stat`, 'utf8').trim().split(/\s+/)[4]);
}

export interface VolumeLimits {
  readonly operationsPerSecond: number;
  readonly bytesPerSecond: number;
}

const CONTROL_GROUPS = '/sys/fs/cgroup';

/**
 * Limits the writes of each process as if it had a volume of its own. That needs root.
 * @returns a function that lifts the limits; undefined if the system allows none
 */
export function limitWrites(
  folder: string,
  pids: readonly number[],
  limits: VolumeLimits,
): (() => void) | undefined {
  const { bytesPerSecond, operationsPerSecond } = limits;
  const device = deviceOf(folder);
  if (device === undefined || process.getuid?.() !== 0) return undefined;
  const isPartition = fs.existsSync(`/sys/dev/block/${device}/partition`);
  const disk = isPartition ? fs.readFileSync(`/sys/dev/block/${device}/../dev`, 'utf8').trim() : device;
  const isVersion1 = fs.existsSync(`${CONTROL_GROUPS}/blkio`);
  const root = isVersion1 ? `${CONTROL_GROUPS}/blkio` : CONTROL_GROUPS;
  const files = isVersion1
    ? {
        'blkio.throttle.write_iops_device': operationsPerSecond,
        'blkio.throttle.write_bps_device': bytesPerSecond,
      }
    : { 'io.max': `wiops=${operationsPerSecond} wbps=${bytesPerSecond}` };
  const undos: (() => void)[] = [];
  const lift = () => {
    for (const undo of undos.toReversed()) undo();
  };
  try {
    for (const pid of pids) {
      const group = `${root}/odradek-volume-${pid}`;
      const before = (isVersion1 ? /:blkio:(.*)/ : /^0::(.*)/m).exec(
        fs.readFileSync(`/proc/${pid}/cgroup`, 'utf8'),
      )![1]!;
      fs.mkdirSync(group);
      undos.push(() => fs.rmdirSync(group));
      for (const [name, value] of Object.entries(files))
        fs.writeFileSync(`${group}/${name}`, `${disk} ${value}`);
      fs.writeFileSync(`${group}/cgroup.procs`, String(pid));
      undos.push(() => fs.writeFileSync(path.join(root, before, 'cgroup.procs'), String(pid)));
    }
    return lift;
  } catch {
    lift();
    return undefined;
  }
}
