import { useEffect, useState } from 'preact/hooks';
import type { Broker } from '../../api/cluster.ts';
import { formatDuration } from '../format/times.ts';
import { live, liveStream } from '../state/live.ts';
import { route } from '../state/route.ts';
import { session } from '../state/session.ts';
import { useStore } from '../state/store.ts';

/** Says that the node of the page does not answer, and links to the consoles of other nodes. */
export function ConnectionBanner() {
  const { status, lostSinceMs, retryAtMs, cluster } = useStore(live);
  const { me } = useStore(session);
  useStore(route);
  const nowMs = useNow(status === 'lost');
  if (lostSinceMs === undefined) return null;
  const others = (cluster?.brokers ?? []).filter(({ id, httpUrl }) => id !== me?.node.id && httpUrl !== null);
  const waitMs = Math.max(0, (retryAtMs ?? nowMs) - nowMs);
  return (
    <div class="banner bad" role="alert">
      <span>
        <strong>Node {me?.node.id} does not answer.</strong> The page shows the state of{' '}
        {formatDuration(nowMs - lostSinceMs)} ago.
      </span>
      <span>
        {status === 'connecting' || waitMs < 1000
          ? 'Trying again…'
          : `Trying again in ${formatDuration(waitMs)}.`}{' '}
        <button type="button" class="text" onClick={() => liveStream.retryNow()}>
          Try now
        </button>
      </span>
      {others.length > 0 && (
        <span>
          Continue at{' '}
          {byLife(others).map(({ id, httpAddress, httpUrl, isFenced }, index) => (
            <span key={id}>
              {index > 0 && ', '}
              <a href={`${httpUrl}/console/${location.hash}`}>
                node {id} ({httpAddress}){isFenced ? ', which was fenced' : ''}
              </a>
            </span>
          ))}
        </span>
      )}
    </div>
  );
}

function byLife(brokers: readonly Broker[]): readonly Broker[] {
  return [...brokers].sort((one, other) => Number(one.isFenced) - Number(other.isFenced));
}

/** The current time, updated every second while it is shown. */
function useNow(isShown: boolean): number {
  const [nowMs, setNow] = useState(Date.now());
  useEffect(() => {
    if (!isShown) return;
    setNow(Date.now());
    const timer = setInterval(() => setNow(Date.now()), 1000);
    return () => clearInterval(timer);
  }, [isShown]);
  return Math.max(nowMs, isShown ? 0 : Date.now());
}
