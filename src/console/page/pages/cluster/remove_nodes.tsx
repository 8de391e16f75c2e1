import type { Broker, QuorumReplica } from '../../../api/cluster.ts';
import type { Voters } from '../../../api/moves.ts';
import { ConfirmedAction } from '../../components/confirmed_action.tsx';
import type { Column } from '../../components/table.tsx';
import { counted } from '../../format/numbers.ts';
import { formatAgo } from '../../format/times.ts';
import { send } from '../../state/api_client.ts';
import { toast } from '../../state/toasts.ts';

type BrokerFacts = Pick<Broker, 'id' | 'isFenced' | 'replicas'>;

/** A button that unregisters a broker. Nothing for brokers that are alive. */
export function UnregisterBroker({ broker }: { broker: BrokerFacts }) {
  const { id, isFenced, replicas } = broker;
  if (!isFenced) return null;
  const unregister = async () => {
    await send('DELETE', `brokers/${id}`);
    toast('good', `Broker ${id} is no longer registered.`);
  };
  return (
    <ConfirmedAction
      label={`Unregister broker ${id}`}
      needs="admin"
      title={`Unregister broker ${id}`}
      verb="Unregister"
      onConfirm={unregister}
    >
      <p>Removes a decommissioned broker from the cluster. If it is started again, it registers again.</p>
      {replicas > 0 && (
        <p>
          It still has {counted(replicas, 'replica')}, which must go to other brokers first:{' '}
          <code>odradek broker drain {id} --replicas --execute</code>, or Reassign partitions on the pages of
          the topics.
        </p>
      )}
    </ConfirmedAction>
  );
}

/** Voters fetch many times a second. */
const DEAD_AFTER_MS = 10_000;

/** A column with a button for each controller that is dead; none if all are alive. */
export function removalColumns(voters: readonly QuorumReplica[]): readonly Column<QuorumReplica>[] {
  const isDead = ({ isLeader, lastFetchMs }: QuorumReplica) =>
    !isLeader && (lastFetchMs === null || Date.now() - lastFetchMs > DEAD_AFTER_MS);
  if (!voters.some(isDead)) return [];
  return [
    {
      key: 'remove',
      title: 'Remove',
      isUntitled: true,
      width: '100px',
      cell: voter => isDead(voter) && <RemoveVoter voter={voter} voters={voters.length} />,
    },
  ];
}

function RemoveVoter({ voter, voters }: { voter: QuorumReplica; voters: number }) {
  const { id, lastFetchMs } = voter;
  const remove = async () => {
    const left = await send<Voters>('DELETE', `quorum/voters/${id}`);
    toast('good', `The voters are now ${left.voters.join(', ')}.`);
  };
  return (
    <ConfirmedAction
      label="Remove"
      needs="admin"
      title={`Remove voter ${id}`}
      verb="Remove the voter"
      onConfirm={remove}
    >
      <p>
        Removes controller {id} from the quorum. Do this only if it will not return.{' '}
        {lastFetchMs === null
          ? 'It has not been seen since the leader was elected.'
          : `It was last seen ${formatAgo(lastFetchMs, Date.now())}.`}{' '}
        {counted(voters - 1, 'voter remains', 'voters remain')}, of which {Math.floor((voters - 1) / 2) + 1}{' '}
        must be alive.
      </p>
    </ConfirmedAction>
  );
}
