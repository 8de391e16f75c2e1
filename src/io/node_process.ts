import fs from 'node:fs';
import { performance } from 'node:perf_hooks';
import process from 'node:process';
import type { MemoryLimits } from '../model/memory_budgets.ts';
import type { EventLoopDelay, MemoryUse, ProcessFacts } from '../monitor/process_facts.ts';
import { descriptorLimit } from './descriptor_budget.ts';
import { usedMemory } from './memory_limits.ts';

const MICROSECONDS_A_SECOND = 1e6;
/** The most delays that are kept: those of a minute. They are taken every second. */
const MAX_DELAYS = 1_200;
/** Memory is sampled at each evaluation of the alerts. */
const MEMORY_SAMPLES = 5;

/** This process. Some facts come from `/proc`, and are unknown on other systems than Linux. */
export class NodeProcess implements ProcessFacts {
  readonly startedMs = Date.now() - process.uptime() * 1000;
  #utilization = performance.eventLoopUtilization();
  #delaysMs: number[] = [];
  readonly #limits: MemoryLimits | undefined;
  #memorySamples: readonly MemoryLimits[] = [];

  /** @param limits those of a node that has this process to itself */
  constructor(limits?: MemoryLimits) {
    this.#limits = limits;
  }

  memoryUse(): MemoryUse | undefined {
    if (this.#limits === undefined) return undefined;
    this.#memorySamples = [...this.#memorySamples, usedMemory()].slice(-MEMORY_SAMPLES);
    const lowest = (key: keyof MemoryLimits) => Math.min(...this.#memorySamples.map(each => each[key]));
    return {
      limits: this.#limits,
      used: { heapBytes: lowest('heapBytes'), totalBytes: lowest('totalBytes') },
    };
  }

  /** Notes how late a regular timer has fired. */
  timerFired(lateMs: number): void {
    if (this.#delaysMs.length < MAX_DELAYS) this.#delaysMs.push(lateMs);
  }

  cpuSeconds(): { user: number; system: number } {
    const { user, system } = process.cpuUsage();
    return { user: user / MICROSECONDS_A_SECOND, system: system / MICROSECONDS_A_SECOND };
  }

  memoryBytes(): { resident: number; heapUsed: number; heapTotal: number } {
    const { rss, heapUsed, heapTotal } = process.memoryUsage();
    return { resident: rss, heapUsed, heapTotal };
  }

  openFiles(): { open: number; most: number | undefined } | undefined {
    try {
      return { open: fs.readdirSync('/proc/self/fd').length, most: descriptorLimit() };
    } catch {
      return undefined;
    }
  }

  diskBytes(): { read: number; written: number } | undefined {
    try {
      const text = fs.readFileSync('/proc/self/io', 'utf8');
      const read = /^read_bytes: (\d+)$/m.exec(text);
      const written = /^write_bytes: (\d+)$/m.exec(text);
      return read === null || written === null
        ? undefined
        : { read: Number(read[1]), written: Number(written[1]) };
    } catch {
      return undefined;
    }
  }

  busyFraction(): number {
    const now = performance.eventLoopUtilization();
    const { utilization } = performance.eventLoopUtilization(now, this.#utilization);
    this.#utilization = now;
    return utilization;
  }

  eventLoopDelay(): EventLoopDelay {
    const delays = this.#delaysMs.sort((one, other) => one - other);
    this.#delaysMs = [];
    const quantile = (fraction: number) => delays[Math.ceil(fraction * delays.length) - 1] ?? 0;
    const meanMs = delays.reduce((sum, each) => sum + each / delays.length, 0);
    return { meanMs, p50Ms: quantile(0.5), p99Ms: quantile(0.99), maxMs: quantile(1) };
  }
}
