import { DeliveryState } from '../delivery_state.ts';
import { lengthOf } from './record_runs.ts';
import type { ShareTable } from './share_table.ts';

/** The records of a partition that a share group has in flight, for descriptions. */
interface DeliveryCounts {
  /** Records that members have. */
  readonly acquired: number;
  /** Records that were delivered before, and wait to be delivered again. */
  readonly returned: number;
  /** The number of deliveries of the record that was delivered most often and is not finished. */
  readonly mostDeliveries: number;
  /** Records given up because none of their deliveries succeeded, since this broker leads the partition. */
  readonly exhausted: number;
}

export function countDeliveries({
  exhaustedCount,
  runs,
}: Pick<ShareTable, 'exhaustedCount' | 'runs'>): DeliveryCounts {
  let [acquired, returned, mostDeliveries] = [0, 0, 0];
  for (const run of runs) {
    const { deliveryCount, state } = run;
    if (state === DeliveryState.ACQUIRED) acquired += lengthOf(run);
    else if (state !== DeliveryState.AVAILABLE || deliveryCount === 0) continue;
    else returned += lengthOf(run);
    mostDeliveries = Math.max(mostDeliveries, deliveryCount);
  }
  return { acquired, returned, mostDeliveries, exhausted: exhaustedCount };
}
