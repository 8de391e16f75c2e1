import { execFileSync } from 'node:child_process';
import fs from 'node:fs';

/** The unit of times in `/proc`, on every architecture that Node.js runs on. */
const TICKS_A_SECOND = 100;

/** The cost of processes, with all that they started. */
export interface ProcessCost {
  readonly cpuSeconds: number;
  /** The part of `cpuSeconds` in the system's kernel. Only Linux tells it: 0 elsewhere. */
  readonly kernelSeconds: number;
  readonly residentMb: number;
}

interface ProcessRow extends ProcessCost {
  readonly pid: number;
  readonly parent: number;
}

/** The cost of the processes and their descendants up to now, without processes that are gone. */
export function costOf(pids: readonly number[]): ProcessCost {
  const rows = process.platform === 'linux' ? rowsOfLinux() : rowsOfPs();
  const wanted = new Set(pids);
  // A child may stand before its parent.
  for (let before = -1; before !== wanted.size; ) {
    before = wanted.size;
    for (const { pid, parent } of rows) if (wanted.has(parent)) wanted.add(pid);
  }
  let cpuSeconds = 0;
  let kernelSeconds = 0;
  let residentMb = 0;
  for (const row of rows) {
    if (!wanted.has(row.pid)) continue;
    cpuSeconds += row.cpuSeconds;
    kernelSeconds += row.kernelSeconds;
    residentMb += row.residentMb;
  }
  return { cpuSeconds, kernelSeconds, residentMb };
}

/** CPU seconds of the programs that this process has started and that have ended. Only Linux tells them: 0 elsewhere. */
export function endedProgramsSeconds(): number {
  if (process.platform !== 'linux') return 0;
  const fields = statOf('self');
  return (Number(fields[13]) + Number(fields[14])) / TICKS_A_SECOND;
}

/** The time of all cores in which no program of the machine ran, although one had work. */
interface LostTime {
  /** A core had nothing to do but to wait for a disk. */
  readonly diskSeconds: number;
  /** The host of a virtual machine used the core. */
  readonly hostSeconds: number;
}

/** The ticks of all cores since the boot. @param stat the text of Linux's `/proc/stat` */
function ticksOf(stat = fs.readFileSync('/proc/stat', 'utf8')) {
  const ticks = stat.split(/\s+/, 9).slice(1).map(Number);
  return { all: ticks.reduce((sum, each) => sum + each), idle: ticks[3]!, disk: ticks[4]!, host: ticks[7]! };
}

export function lostTime(stat?: string): LostTime {
  const { disk, host } = ticksOf(stat);
  return { diskSeconds: disk / TICKS_A_SECOND, hostSeconds: host / TICKS_A_SECOND };
}

/** The time of all cores, and the part of it in which they were idle or waited for a disk. */
export function machineTicks(stat?: string): { all: number; idle: number } {
  const { all, idle, disk } = ticksOf(stat);
  return { all, idle: idle + disk };
}

function residentMbOf(pid: string): number {
  const kilobytes = /^VmRSS:\s+(\d+)/m.exec(fs.readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1];
  return Number(kilobytes ?? 0) / 1024;
}

/** The fields after the name of the program, which is in brackets and may hold anything. */
function statOf(pid: string): string[] {
  const stat = fs.readFileSync(`/proc/${pid}/stat`, 'utf8');
  return stat.slice(stat.lastIndexOf(')') + 2).split(' ');
}

function rowsOfLinux(): ProcessRow[] {
  const rows: ProcessRow[] = [];
  for (const name of fs.readdirSync('/proc')) {
    if (!/^\d+$/.test(name)) continue;
    try {
      const fields = statOf(name);
      rows.push({
        pid: Number(name),
        parent: Number(fields[1]),
        cpuSeconds: (Number(fields[11]) + Number(fields[12])) / TICKS_A_SECOND,
        kernelSeconds: Number(fields[12]) / TICKS_A_SECOND,
        residentMb: residentMbOf(name),
      });
    } catch {
      // It ended meanwhile.
    }
  }
  return rows;
}

/**
 * CPU seconds of a process up to now, to the microsecond: {@link costOf} counts in steps of 10 ms. Threads that have ended
 * are missing. Undefined where the system does not tell.
 */
export function exactCpuSeconds(pid: number): number | undefined {
  const folder = `/proc/${pid}/task`;
  if (!fs.existsSync(`/proc/${pid}/schedstat`)) return undefined;
  let nanoseconds = 0;
  for (const thread of fs.readdirSync(folder)) {
    try {
      nanoseconds += Number(fs.readFileSync(`${folder}/${thread}/schedstat`, 'utf8').split(' ')[0]);
    } catch {
      // It ended meanwhile.
    }
  }
  return nanoseconds / 1e9;
}

/** Whole seconds of CPU time where `ps` tells no more. */
function rowsOfPs(): ProcessRow[] {
  const output = execFileSync('ps', ['-axo', 'pid=,ppid=,time=,rss='], { encoding: 'utf8' });
  return output
    .trim()
    .split('\n')
    .map(line => {
      const [pid, parent, time, rss] = line.trim().split(/\s+/);
      const cpuSeconds = time!
        .replace('-', ':')
        .split(':')
        .reduce((sum, part) => sum * 60 + Number(part), 0);
      return {
        pid: Number(pid),
        parent: Number(parent),
        cpuSeconds,
        kernelSeconds: 0,
        residentMb: Number(rss) / 1024,
      };
    });
}
