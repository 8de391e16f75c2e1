import type { DirectorySpace, Disk, Random } from '../model/ports.ts';
import type { DiskFault, DiskOperation } from './disk_faults.ts';
import type { EventTime } from './event_time.ts';
import type { SimulatedFile } from './simulated_file.ts';
import type { SimulatedDirectory, SimulatedNamespace } from './simulated_namespace.ts';

/** The parts of a simulated disk that the mounts and open files of its processes share. */
export interface MountedDisk {
  readonly time: EventTime;
  readonly random: Random;
  readonly syncMs: number;
  readonly readMs: number;
  readonly minRangeBytes: number;
  readonly parallelSyncs: number | undefined;
  readonly namespace: SimulatedNamespace;
  readonly locks: Map<SimulatedDirectory, Disk>;
  readonly space: DirectorySpace;
  readonly failedPath: string | undefined;
  readonly freePages: number;
  readonly crashCount: number;
  readonly faults: ((operation: DiskOperation) => DiskFault | undefined) | undefined;
  unmount(mount: Disk): void;
  alter(file: SimulatedFile, change: (file: SimulatedFile) => void): void;
  retain(file: SimulatedFile): void;
  release(file: SimulatedFile): void;
}
