import { useState } from 'preact/hooks';
import type { Outcomes } from '../../../api/common.ts';
import type { Partition, TopicDetails } from '../../../api/topics.ts';
import { Action } from '../../components/button.tsx';
import { ConfirmedAction } from '../../components/confirmed_action.tsx';
import { ProgressBar } from '../../components/progress_bar.tsx';
import { Card } from '../../components/states.tsx';
import { counted, formatBytes } from '../../format/numbers.ts';
import { send } from '../../state/api_client.ts';
import { toast } from '../../state/toasts.ts';
import { ElectLeaders } from '../cluster/elect_leaders.tsx';
import { MoveDialog } from './move_dialog.tsx';

interface TopicMovesProps {
  readonly topic: TopicDetails;
  onDone(): void;
}

/** The buttons that move replicas and leaders of a topic. */
export function MoveActions({ topic, onDone }: TopicMovesProps) {
  const [isMoving, setMoving] = useState(false);
  const others = topic.partitionDetails.filter(({ leader, replicas }) => leader !== replicas[0]).length;
  return (
    <>
      <ElectLeaders topic={topic.name} count={others} onDone={onDone} />
      <Action needs="admin" isSmall onClick={() => setMoving(true)}>
        Reassign partitions
      </Action>
      {isMoving && <MoveDialog topic={topic} onDone={onDone} onClose={() => setMoving(false)} />}
    </>
  );
}

/** The progress of moves. Nothing if there are none. */
export function MoveProgress({ topic, onDone }: TopicMovesProps) {
  const moving = topic.partitionDetails.filter(isMovingPartition);
  if (moving.length === 0) return null;
  const { copied, total } = copiedOf(moving);
  const cancel = async () => {
    const path = `topics/${encodeURIComponent(topic.name)}/moves`;
    const { outcomes } = await send<Outcomes>('DELETE', path);
    const failures = outcomes.flatMap(({ error }) => error ?? []);
    if (failures.length > 0) throw new Error(failures.join(' '));
    toast('good', `Cancelled the reassignment of ${topic.name}.`);
    onDone();
  };
  return (
    <Card
      title={`Replicas of ${counted(moving.length, 'partition')} are moving`}
      actions={
        <ConfirmedAction
          label="Cancel the reassignment"
          needs="admin"
          title={`Cancel the reassignment of ${topic.name}`}
          verb="Cancel the reassignment"
          onConfirm={cancel}
        >
          <p>
            The partitions keep the replicas that they had before. What the new ones have copied is deleted.
          </p>
        </ConfirmedAction>
      }
    >
      <div class="row" role="status">
        <ProgressBar done={copied} total={total} width="160px" />
        <span>
          {formatBytes(copied)} of {formatBytes(total)} copied
        </span>
      </div>
    </Card>
  );
}

function isMovingPartition({ addingReplicas, removingReplicas }: Partition): boolean {
  return addingReplicas.length + removingReplicas.length > 0;
}

function copiedOf(moving: readonly Partition[]): { readonly copied: number; readonly total: number } {
  let copied = 0;
  let total = 0;
  for (const { addingReplicas, copiedBytes, sizeBytes } of moving) {
    copied += Number(copiedBytes ?? 0);
    total += Number(sizeBytes ?? 0) * addingReplicas.length;
  }
  return { copied: Math.min(copied, total), total };
}
