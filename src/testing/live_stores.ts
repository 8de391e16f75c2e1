import { NODE_STORES } from '../io/stores/node_stores.ts';
import type { ObjectStores } from '../model/object_store.ts';
import type { LiveClock } from './live_clock.ts';

/** The real object stores for one run of a node. A paused node gets their answers late, and a killed one never. */
export function liveStores(clock: LiveClock, onKill: (() => void)[]): ObjectStores {
  const delivered = <T>(answer: Promise<T>): Promise<T> =>
    answer.finally(() => new Promise<void>(resolve => clock.startTimer(0, resolve)));
  return {
    open: location => {
      const store = NODE_STORES.open(location);
      if (clock.state === 'stopped') store.close();
      else onKill.push(() => store.close());
      return {
        url: store.url,
        put: (key, bytes, options) => delivered(store.put(key, bytes, options)),
        upload: (key, chunks) => delivered(store.upload(key, chunks)),
        get: (key, range) => delivered(store.get(key, range)),
        list: (prefix, after) => delivered(store.list(prefix, after)),
        delete: keys => delivered(store.delete(keys)),
        close: () => store.close(),
      };
    },
  };
}
