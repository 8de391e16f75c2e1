import assert from 'node:assert/strict';
import { test } from 'node:test';
import { translate } from '../../src/cli/habits/translate.ts';
import { buildProgram } from '../../src/cli/program.ts';
import { processTerminal } from '../../src/cli/terminal.ts';
import { run } from '../support/command_line.ts';

const program = buildProgram({ terminal: { ...processTerminal(), program: 'odradek' }, exitCode: 0 });

/** Lines of other tools, and what they mean here. */
const LINES: readonly (readonly [line: string, meaning: string])[] = [
  // Kafka's tools.
  ['server-start server.properties --override a=b', 'serve server.properties --override a=b'],
  ['topics list', 'topic list'],
  ['topic ls', 'topic list'],
  ['topics --bootstrap-server h:1 --list', 'topic list --bootstrap-server h:1'],
  ['-B h:1 topic list', 'topic list -B h:1'],
  ['--bootstrap-server=h:1 -o json topic describe t', 'topic describe --bootstrap-server=h:1 -o json t'],
  [
    'kafka-topics.sh --create --topic t --partitions 3 --replication-factor 2 --config a=b',
    'topic create t --partitions 3 --replicas 2 --config a=b',
  ],
  ['topics --topic t --create', 'topic create t'],
  ['topic delete --topic t', 'topic delete t'],
  ['consume --topic t --from-beginning --max-messages 3', 'consume t --from start --count 3'],
  ['consume --topic a,b --group g', 'consume a b --group g'],
  ['console-consumer --topic t --consumer.config f', 'consume t --profile f'],
  [
    'consume t --timeout-ms 500 --isolation-level read_committed --from-beginning',
    'consume t --timeout-ms 500 --read-committed --from start',
  ],
  ['consumer-groups --describe --all-groups --members', 'group describe'],
  ['consume t --property print.key=true', 'consume t --formatter-property print.key=true'],
  ['produce --broker-list h:1 --topic t', 'produce --bootstrap-server h:1 t'],
  ['produce t --property parse.key=true', 'produce t --reader-property parse.key=true'],
  ['kafka-consumer-groups --delete --group g -o json', 'group delete --execute g -o json'],
  ['kafka-acls.sh --remove --topic t', 'acl remove --needs-answer --resource-pattern-type literal --topic t'],
  [
    'kafka-acls.sh --remove --topic t --force',
    'acl remove --resource-pattern-type literal --topic t --execute',
  ],
  [
    'kafka-acls --list --topic t --resource-pattern-type=match',
    'acl list --topic t --resource-pattern-type=match',
  ],
  ['kafka-acls --list --principal User:a', 'acl list --principal User:a'],
  [
    'kafka-reassign-partitions --cancel --reassignment-json-file f',
    'cluster reassign --execute --cancel --plan f',
  ],
  ['kafka-dump-log --files a,b --print-data-log', 'dump-log a b --records --values'],
  ['kafka-configs --describe --broker 1 --all', 'config get broker/1'],
  ['kafka-configs --describe --entity-type topics', 'topic describe'],
  ['kafka-configs --describe --user ann --client-defaults', 'quota of user=ann client-id=*'],
  [
    'kafka-configs --alter --topic t --add-config a=b --delete-config c',
    'topic alter t --config=a=b --unset=c',
  ],
  ['topic undelete t', 'topic restore t'],
  ['consumer-groups --describe --group g', 'group describe g'],
  [
    'consumer-groups --group g --topic t --reset-offsets --to-earliest --execute',
    'group seek g --topic t --to start --execute',
  ],
  [
    'kafka-configs --bootstrap-server h:1 --entity-type topics --entity-name t --alter --add-config a=b,c=[d,e]',
    'config set topic/t a=b c=d,e --bootstrap-server h:1',
  ],
  ['configs --entity-type brokers --entity-default --describe -B h:1', 'config get broker --set-only -B h:1'],
  ['configs --entity-type topics --entity-name t --alter --delete-config a,b', 'config unset topic/t a b'],
  [
    'configs --entity-type users --entity-name a --alter --add-config producer_byte_rate=1',
    'quota set producer_byte_rate=1 --user a',
  ],
  [
    'configs --entity-type users --entity-default --entity-type clients --entity-name c --delete-config a',
    'quota unset a --user * --client-id c',
  ],
  ['broker unregister --id 3', 'broker unregister 3'],
  ['kafka-topics.sh --alter --topic t --partitions 5', 'topic add-partitions t --total 5'],
  ['kafka-topics --describe --under-replicated-partitions -B h:1', 'cluster health -B h:1'],
  ['kafka-get-offsets --topic t --time -2', 'topic offsets t'],
  ['kafka-get-offsets --topic t --time 1700000000000', 'topic offsets t --at 1700000000000'],
  ['kafka-log-dirs --describe --broker-list 1 --topic-list a,b', 'logdirs --broker 1 --topic a --topic b'],
  ['kafka-metadata-quorum -B h:1 describe --status', 'cluster quorum -B h:1'],
  ['kafka-leader-election --election-type preferred --all-topic-partitions', 'cluster elect'],
  ['kafka-leader-election --election-type UNCLEAN --topic t', 'cluster elect --unclean --topic t'],
  ['kafka-cluster cluster-id -B h:1', 'cluster info -B h:1'],
  ['kafka-features describe', 'cluster info'],
  [
    'kafka-reassign-partitions --reassignment-json-file f --throttle 50000000 --execute',
    'cluster reassign --plan f --throttle 50000000 --execute',
  ],
  ['kafka-reassign-partitions --reassignment-json-file f --verify', 'cluster reassign --plan f --list'],
  ['help topics create', 'topic create --help'],
  ['topics --help', 'topic --help'],
  ['topics', 'topic'],
  // kcat.
  ['-C -b h:1 -t t -o beginning -e', 'consume --bootstrap-server h:1 t --from beginning -e'],
  ['-b h:1 -C -t t -o -5 -c 2 -J -q', 'consume --bootstrap-server h:1 t --from -5 --count 2 -o json'],
  ['-C -t t -o s@1700000000000 -e', 'consume t --from @1700000000000 -e'],
  ['-P -t t -K: -Z', 'produce t -K: -Z'],
  ['-L -b h:1', 'cluster info --bootstrap-server h:1'],
  ['-L -b h:1 -t t', 'topic describe --bootstrap-server h:1 t'],
  // rpk.
  ['topic consume t -n 1 -o end', 'consume t -n 1 --from end'],
  ['topic produce t -k k', 'produce t -k k'],
  ['topic alter-config t --set a=b', 'topic alter t --config a=b'],
  ['topic trim-prefix t --offset 5 --no-confirm', 'topic trim t --before 5 --execute'],
  ['cluster metadata', 'cluster info'],
  ['topic describe t -p', 'topic describe t'],
  ['cluster config get broker', 'config get broker'],
  ['cluster status', 'cluster health'],
  ['group list --json', 'group list -o json'],
];

test('the words of Kafka, kcat and rpk are understood', () => {
  for (const [line, meaning] of LINES)
    assert.deepEqual(translate(program, line.split(' ')), meaning.split(' '), line);
});

test('valid lines stay as they are', () => {
  for (const line of [
    '',
    '--version',
    '--help',
    'topic',
    'complete -- topics ls',
    'consume t -o wide --from -5 -ep0 -- -t',
    'topic create -c a=--topic t -p3',
    'produce t --value --topic --json',
    'group seek g -t t --to start',
    'cluster reassign -t t --brokers 1,2',
    'bench -r 1',
  ]) {
    const words = line.split(' ').filter(word => word !== '');
    assert.deepEqual(translate(program, words), words);
  }
});

test('a misspelt command is answered with the right one', async () => {
  const cases: readonly [string, RegExp][] = [
    ['tpoic list', /unknown command "tpoic"\. Did you mean "npx odradek topic"\?/],
    ['topic lst', /unknown command "topic lst"\. Did you mean "npx odradek topic list"\?/],
    ['cluster helth', /Did you mean "npx odradek cluster health"\?/],
    ['xyzzy', /unknown command "xyzzy"\. "npx odradek --help" lists the commands/],
    ['topic xyzzy', /"npx odradek topic --help" lists the commands/],
    [
      'configs --entity-type users --entity-default --alter --add-config SCRAM-SHA-256=[password=secret]',
      /^odradek: SCRAM credentials need(?!.*secret)/,
    ],
    ['configs --entity-type brokers --entity-name 1 --add-config a=b --delete-config c', /two commands/],
    ['configs --entity-type brokers --alter --add-config a=b', /needs --entity-name/],
    ['consume t -o xml', /Allowed choices are table, wide, json, yaml/],
    ['consume t --fliter a=b', /unknown option '--fliter'\n\(Did you mean --filter\?\)/],
  ];
  for (const [line, expected] of cases) {
    const { code, stderr } = await run(line.split(' '), { program: 'npx odradek' });
    assert.equal(code, 2);
    assert.match(stderr, expected);
  }
});
