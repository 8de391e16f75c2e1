/* The same lines go to Kafka's tools, and to odradek under their names. Both must do the same. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type Case, commandConfig, type Scenario } from '../support/program.ts';
import { attempt, type Tool } from './tools.ts';

const PROGRAM = join(import.meta.dirname, '../../bin/odradek');

/**
 * A line begins with `=` if both must print the same, with `!` if both must fail, and with `?` if it looks at what the
 * others have done, always with Kafka's tool. `%` stands for a name, and FILE for a file with the line's input.
 */
type Step = string | readonly [line: string, input: string];

function ours(scenario: Scenario, tool: Tool, args: readonly string[], input: string) {
  const line = [PROGRAM, `kafka-${tool}.sh`, ...args, ...commandConfig(scenario)];
  const { status, stderr, stdout } = spawnSync(process.execPath, line, {
    input,
    encoding: 'utf8',
    timeout: 60_000,
  });
  return { code: status, stdout, stderr };
}

/** @returns what the steps have printed, without that which differs between two topics */
async function transcript(
  scenario: Scenario,
  side: 'kafka' | 'ours',
  steps: readonly Step[],
): Promise<string[]> {
  const name = scenario.name(side);
  const folder = mkdtempSync(join(tmpdir(), 'odradek-tools-'));
  const file = join(folder, 'input');
  const printed: string[] = [];
  try {
    for (const step of steps) {
      const [line, text] = typeof step === 'string' ? [step, ''] : step;
      const input = text.replaceAll('%', name);
      writeFileSync(file, input);
      const [tool, ...words] = line.replace(/^[=!?]/, '').split(' ') as [Tool, ...string[]];
      const args = [
        ...words.map(word => word.replaceAll('%', name).replace('FILE', file)),
        '--bootstrap-server',
        scenario.bootstrap,
      ];
      const { code, stderr, stdout } =
        side === 'ours' && !line.startsWith('?')
          ? ours(scenario, tool, args, input)
          : await attempt(tool, args, input);
      assert.equal(
        code !== 0,
        line.startsWith('!'),
        `${side}: ${line} exits with ${code}: ${stderr}${stdout}`,
      );
      if (!/^[=?]/.test(line)) continue;
      const lines = stdout
        .replace(/TopicId: \S+|\tElr: .*|(?<=Time:)\d+/g, '')
        // Kafka prints notices among the records, and quotes long names in CSV.
        .replace(/^Option \S+ is deprecated.*/gm, '')
        .replace(/^"(.*)",/gm, '$1,')
        .split('\n')
        // Lists also have the names of other cases.
        .filter(each => each !== '' && (each.includes(name) || !words.includes('--list')));
      const ordered = tool === 'console-consumer' ? lines : lines.toSorted();
      printed.push(line, ...ordered.map(each => each.replaceAll(name, '%')));
    }
  } finally {
    rmSync(folder, { recursive: true });
  }
  return printed;
}

const compared =
  (...steps: readonly Step[]): Case =>
  async scenario => {
    const expected = await transcript(scenario, 'kafka', steps);
    assert.deepEqual(await transcript(scenario, 'ours', steps), expected);
  };

const properties = (...pairs: string[]) => pairs.map(pair => `--property ${pair}`).join(' ');
const ALL_PARTS = properties(
  'print.key=true',
  'print.headers=true',
  'print.offset=true',
  'null.literal=<none>',
);
const OFFSETS = '?consumer-groups --reset-offsets --group % --all-topics --to-current --dry-run --export';
const reset = (options: string, input = ''): Step[] => [
  [`consumer-groups --reset-offsets --group % ${options} --execute`, input],
  OFFSETS,
];

export const comparedCases: Record<string, Case> = {
  'ours-topics': compared(
    'topics --create --topic %-a --partitions 2 --replication-factor 1 --config retention.ms=5000000',
    'topics --create --topic %-b --if-not-exists',
    'configs --alter --topic %-a --add-config cleanup.policy=compact --delete-config retention.ms',
    'topics --alter --topic %-[ab] --partitions 3',
    '=topics --list',
    '=topics --describe --topic %-b --at-min-isr-partitions',
    '=topics --describe --topic %-a --under-replicated-partitions',
    '?configs --describe --topic %-a',
    '=get-offsets --topic-partitions %-a:1-,%-b:0-2',
    'leader-election --election-type preferred --topic %-a --partition 1',
    '!topics --describe --topic %-c',
    'topics --delete --topic %-.* --if-exists',
    '?topics --list',
  ),
  'ours-consoles': compared(
    'topics --create --topic % --partitions 1 --config message.timestamp.type=LogAppendTime',
    [
      `console-producer --topic % --sync ${properties('parse.key=true', 'key.separator=:', 'null.marker=NULL')}`,
      'ann:NULL\nNULL:a:b\nä:\n',
    ],
    [
      `console-producer --topic % --compression-codec ${properties('parse.key=true', 'parse.headers=true')}`,
      'kind:paid,to:a:b\tk\t{}\n',
    ],
    [
      'console-producer --topic % --request-required-acks all --reader-config FILE',
      'parse.headers=true\nignore.error=true\nx=1,y:2\tv\n',
    ],
    [`!console-producer --topic % ${properties('parse.key=true')}`, 'no key\n'],
    `?console-consumer --topic % --partition 0 --offset earliest --max-messages 7 ${ALL_PARTS}`,
    `=console-consumer --topic % --partition 0 --offset 1 --max-messages 3 ${ALL_PARTS} ${properties('print.timestamp=true', 'key.separator=|')}`,
    '=console-consumer --topic % --partition 0 --timeout-ms 500',
    '=console-consumer --include %.* --consumer-property auto.offset.reset=earliest --max-messages 2',
    '=get-offsets --topic % --time -1',
    [
      '=delete-records --offset-json-file FILE',
      '{"version":1,"partitions":[{"topic":"%","partition":0,"offset":2}]}',
    ],
    '=get-offsets --topic % --time earliest',
  ),
  'ours-groups': compared(
    'topics --create --topic % --partitions 1',
    ['console-producer --topic %', '0\n1\n2\n3\n4\n5\n'],
    '=console-consumer --topic % --from-beginning --consumer-property group.id=% --max-messages 2',
    OFFSETS,
    '=consumer-groups --list',
    'consumer-groups --reset-offsets --group % --topic % --to-latest --dry-run',
    ...reset('--all-topics --shift-by 1'),
    ...reset('--topic %:0 --to-datetime 2000-01-01T00:00:00.000'),
    ...reset('--all-topics --by-duration PT0S'),
    ...reset('--from-file FILE', '%,0,4\n'),
    '=consumer-groups --reset-offsets --group % --topic % --to-offset 99 --dry-run --export',
    'consumer-groups --delete --group %',
    '?consumer-groups --list',
  ),
};
