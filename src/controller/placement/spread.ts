import { type BrokerOnMachine, machineOf } from '../../model/machines.ts';

/*
 * How well the replicas of a partition are spread. Each pair that shares a rack counts once, and a pair that shares a machine
 * outweighs all of those. Machines lie within racks, so a spread that no single move improves is the best possible.
 */

export interface BrokerInRack extends BrokerOnMachine {
  readonly rack: string | null;
}

/** Where a broker is. Each broker has an object of its own. */
export interface Site {
  readonly machine: string;
  readonly rack: string;
}

const SHARED_MACHINE = 2 ** 16;

/** The machine of a broker without a rack counts as a rack of its own. */
export function siteOf(broker: BrokerInRack): Site {
  const machine = machineOf(broker);
  return { machine, rack: broker.rack ?? `\0${machine}` };
}

/** How much a replica at `site` shares with the others. @param leaving a replica that does not count */
export function crowdingAt(site: Site, replicas: readonly Site[], leaving?: Site): number {
  let crowding = 0;
  for (const other of replicas) {
    if (other === site || other === leaving) continue;
    if (other.machine === site.machine) crowding += SHARED_MACHINE;
    if (other.rack === site.rack) crowding++;
  }
  return crowding;
}

/** Below 0 if the move spreads the replicas better, and above 0 if worse. */
export function crowdingChange(replicas: readonly Site[], from: Site, to: Site): number {
  return crowdingAt(to, replicas, from) - crowdingAt(from, replicas);
}

/** Whether a move to one of the targets would spread the replicas better. */
export function canSpreadBetter(replicas: readonly Site[], targets: readonly Site[]): boolean {
  return replicas.some(
    from =>
      crowdingAt(from, replicas) > 0 &&
      targets.some(to => !replicas.includes(to) && crowdingChange(replicas, from, to) < 0),
  );
}

/** Whether the replicas are on as many machines after a move. Without `from`, whether they are on one more. */
export function keepsMachines(replicas: readonly Site[], from: Site | undefined, to: Site): boolean {
  const isShared = (site: Site) => crowdingAt(site, replicas, from) >= SHARED_MACHINE;
  return !isShared(to) || (from !== undefined && isShared(from));
}
