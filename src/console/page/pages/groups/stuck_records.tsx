import { skipCommand } from '../../../../monitor/alerts/rules/group_commands.ts';
import type { GroupDetails, GroupPartition } from '../../../api/groups.ts';
import type { Messages } from '../../../api/messages.ts';
import { Command } from '../../components/button.tsx';
import { Card, Loaded, Note } from '../../components/states.tsx';
import { counted } from '../../format/numbers.ts';
import { useResource } from '../../state/resource.ts';
import { MessageParts } from '../messages/message_dialog.tsx';

/** Each card starts a scan, and a node runs few of them at once. */
const MAX_STUCK_CARDS = 3;

/** The next record of each partition in which a group has stopped or stalled. */
export function StuckRecords({ group }: { group: GroupDetails }) {
  const stuck = group.partitions.filter(
    ({ offset, status }) => offset !== null && (status === 'stop' || status === 'stall'),
  );
  return (
    <>
      {stuck.slice(0, MAX_STUCK_CARDS).map(at => (
        <StuckRecord key={`${at.topic}-${at.partition}`} group={group.id} at={at} />
      ))}
      {stuck.length > MAX_STUCK_CARDS && (
        <Note>
          The group makes no progress in {counted(stuck.length - MAX_STUCK_CARDS, 'more partition')}. Check
          first whether its consumers run.
        </Note>
      )}
    </>
  );
}

/** Reads the record as the topic's page does, so it needs the same right. */
function StuckRecord({ group, at }: { group: string; at: GroupPartition }) {
  const { topic, partition } = at;
  const found = useResource<Messages>(`topics/${encodeURIComponent(topic)}/messages`, {
    query: { partitions: partition, from: at.offset!, limit: 1, isCommittedOnly: true },
  });
  return (
    <Card title={`No progress in ${topic}-${partition}`}>
      <Loaded of={found} what={`the record from offset ${at.offset}`}>
        {({ messages: [record], scan }) =>
          record === undefined ? (
            <p class="muted">{scan.problem ?? `No record was found from offset ${at.offset} on.`}</p>
          ) : (
            <div class="stack">
              <p>
                The group's next record is at offset <code>{record.offset}</code>. Consumers that commit in
                intervals may fail on a later one: their log says which.
              </p>
              <MessageParts topic={topic} message={record} />
              <p>If they fail on this record, copy it to a dead-letter topic and skip it:</p>
              <p>
                <Command text={skipCommand({ group, topic, partition, offset: record.offset })} />
              </p>
            </div>
          )
        }
      </Loaded>
    </Card>
  );
}
