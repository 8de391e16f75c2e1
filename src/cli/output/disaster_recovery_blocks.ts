import {
  type DisasterRecoveryReport,
  describeCopies,
} from '../../disaster_recovery/plan_disaster_recovery.ts';
import { RISKS } from '../../disaster_recovery/plan_partition.ts';
import type { DisasterRecoveryOutcome } from '../../disaster_recovery/recover_from_disaster.ts';
import { counted, listed } from '../../model/counted.ts';
import { groupBy } from '../../model/group_by.ts';
import type { CommandContext } from '../command_context.ts';
import { type Block, facts, table, text, titled } from './blocks.ts';
import { formatPartitions } from './partition_list.ts';
import { formatTime } from './units.ts';

/** `-o json` has all names. */
const MAX_NAMES = 20;

const WITHOUT_CHANGE = {
  surveyed: 'Saved. Copy the files of all survivors to each of them, and name all with --with.',
  intact:
    'Nothing to recover: these nodes are a majority of the voters, and their metadata is intact. Start them.',
  finished: 'The recovery of this machine has finished. Start the node.',
};

const JOIN =
  'The node joins the recovered cluster with its logs. Offline partitions get their records back from it. In all others ' +
  'it follows the cluster, and loses records that only it has: copy its log directories first if you need them.';

export async function showDisasterRecovery(
  context: CommandContext,
  outcome: DisasterRecoveryOutcome,
  { backupUrl, isExecuted }: { readonly backupUrl: string | undefined; readonly isExecuted: boolean },
): Promise<void> {
  if ('survivors' in outcome) {
    const copies = describeCopies(outcome.survivors);
    const data = { result: outcome.kind, isExecuted: false, copies };
    return await context.output.show(data, copiesTable(copies), text(WITHOUT_CHANGE[outcome.kind]));
  }
  const { backups, clusterId, kind } = outcome;
  const report = outcome.kind === 'recovery' ? outcome.report : undefined;
  const ending = isExecuted
    ? [
        `The cluster id is now ${clusterId}. The old metadata is in ${backups.join(', ')}.\nRecovered. Start the node.`,
      ]
    : context.proposes('Nothing was changed yet');
  await context.output.show(
    { result: kind, isExecuted, ...report, ...(isExecuted && { clusterId, backups }) },
    ...(report === undefined ? [text(JOIN)] : reportBlocks(report)),
    ...(report === undefined || backupUrl === undefined ? [] : [text(backupNote(report, backupUrl))]),
    ...ending.map(text),
  );
}

function backupNote({ partitionsAtRisk }: DisasterRecoveryReport, url: string): string {
  const goesOn =
    'The backup goes on, unless it has records that these nodes lack: "odradek backup status" tells. It then needs a new backup.url, ' +
    'and so do copies of the disks of a cluster that still runs.';
  if (partitionsAtRisk.length === 0) return goesOn;
  return `${goesOn}\nIt may have the records that these nodes lack. Before you start a partition empty, see "odradek backup restore ${url} --at TIME --topic NAME --as OTHER", with a time before the recovery.`;
}

function copiesTable(copies: DisasterRecoveryReport['copies']): Block {
  const block = table(
    [
      { header: 'NODE', value: row => row.nodeId, isRight: true },
      {
        header: 'COPY',
        value: (row, paint) => (row.isBest ? paint.good('best') : row.epoch === null ? 'none' : 'unused'),
      },
      { header: 'EPOCH', value: row => row.epoch, isRight: true },
      { header: 'LOG END', value: row => row.endOffset, isRight: true },
      { header: 'LAST RECORD', value: row => formatTime(row.lastRecordMs ?? -1) },
      { header: 'TOPICS', value: row => row.topics, isRight: true },
      { header: 'USERS', value: row => row.users, isRight: true },
      { header: 'ACLS', value: row => row.acls, isRight: true },
      { header: 'LOGS', value: row => row.logs, isRight: true },
      { header: 'DAMAGE', value: row => row.damage, isOptional: true, hasSentences: true },
    ],
    copies,
    { empty: 'None' },
  );
  return titled('Copies of the metadata', block);
}

function reportBlocks(report: DisasterRecoveryReport): Block[] {
  const { copies, lostNodes, partitionCount, partitionsAtRisk, voters } = report;
  const rows = [...groupBy(partitionsAtRisk, ({ risk, topic }) => `${risk} ${topic}`).values()];
  const atRisk = table(
    [
      { header: 'PARTITIONS', value: row => formatPartitions(row) },
      { header: 'WHY', value: row => RISKS[row[0]!.risk], hasSentences: true },
    ],
    rows,
    { empty: 'None' },
  );
  return [
    copiesTable(copies),
    facts([
      ['New voters', voters],
      ['Lost nodes', lostNodes],
      ['In sync', `${partitionCount - partitionsAtRisk.length} of ${counted(partitionCount, 'partition')}`],
    ]),
    titled('Partitions that may lack records', atRisk),
    text(notesOf(report).join('\n')),
  ];
}

function notesOf({
  closingPrincipal,
  copies,
  keptLogs,
  loweredTopics,
  partitionsAtRisk,
  rebuiltTopics,
}: DisasterRecoveryReport): string[] {
  const lastRecordMs = copies.find(({ isBest }) => isBest)?.lastRecordMs ?? undefined;
  const naming = (what: string, names: readonly string[]) =>
    names.length === 0 ? [] : [`${what}: ${listed(names, MAX_NAMES)}.`];
  return [
    lastRecordMs === undefined
      ? 'No metadata is left: users, ACLs, quotas and settings are lost. first.admin creates the administrator again.'
      : `This is the state of ${formatTime(lastRecordMs)}. If the lost nodes ran on after that, any partition may lack later records.`,
    ...naming(
      'Rebuilt from their directories; check their partition counts, and set retention, compaction and ACLs',
      rebuiltTopics,
    ),
    ...naming(
      'Kept as -stray directories, since they were in the trash, or another topic has their name or id',
      keptLogs.map(({ name, nodeId }) => `${name} on node ${nodeId}`),
    ),
    ...(closingPrincipal === null
      ? []
      : [
          `ACLs may be lost, so those of ${closingPrincipal} close resources that have no others. Remove them as one of super.users when yours are back.`,
        ]),
    ...naming('min.insync.replicas is 1 until enough machines have joined', loweredTopics),
    ...(partitionsAtRisk.length === 0
      ? []
      : [
          'Groups may have offsets beyond the ends of these partitions, and would skip new records. Before producers start again, run "odradek group describe": it names such groups, and how to move them.',
        ]),
    ...(partitionsAtRisk.some(({ risk }) => risk === 'offline')
      ? [
          'Offline partitions wait for a lost node to return. To start them empty, add --empty-lost to the first run with --execute. After it, start an empty machine with the lost node.id, and run "odradek cluster elect --unclean -t TOPIC:PARTITION".',
        ]
      : []),
  ];
}
