import type { Command } from 'commander';
import { asksFirst, withConsent } from '../input/consent.ts';
import { runs, type Session, withConnection } from '../run_action.ts';
import { noun } from './noun.ts';

const FROM = [
  '--from <host:port,…>',
  "addresses of the source's brokers, as this cluster's brokers reach them",
] as const;
const FROM_CONFIG = [
  '--from-config <file>',
  'a client properties file with the TLS and SASL settings for the source',
] as const;
const THROTTLE = [
  '--throttle <rate>',
  'the most that each broker fetches in a second, such as 20MB, or "off"',
] as const;
const TIMEOUT = ['--timeout <duration>', 'the longest time to wait', '5m'] as const;
const SOME_TOPICS = [
  '--topics <regex>',
  'only the topics whose whole names match; the mirror goes on for the others',
] as const;

const definitions = () => import('../mirror/definitions.ts');
const switches = () => import('../mirror/switches.ts');

function withChoices(command: Command): Command {
  return withConnection(command)
    .option(...FROM_CONFIG)
    .option('--topics <regex>', 'only the topics whose whole names match')
    .option('--exclude <regex>', 'not the topics whose whole names match')
    .option('--groups <regex>', 'only the offsets of the groups whose whole names match')
    .option('--acls', 'copy the ACLs on topics, groups and transactional ids')
    .option(...THROTTLE);
}

export function declareMirror(program: Command, session: Session): void {
  const mirror = noun(
    program,
    'mirror',
    'copy another cluster with its offsets, and switch over to the copy',
  );
  runs(
    session,
    withChoices(mirror.command('create <name>').requiredOption(...FROM))
      .description('start copying topics and the offsets of groups from Kafka or Odradek')
      .option('--dry-run', 'only show what would be copied, and what would not'),
    async () => (await definitions()).mirrorCreate,
  );
  runs(
    session,
    withConnection(mirror.command('status [name]')).description('show the state and the lag of mirrors'),
    async () => (await import('../mirror/status.ts')).mirrorStatus,
  );
  runs(
    session,
    withChoices(mirror.command('alter <name>').option(...FROM))
      .description("change a mirror's throttle, credentials, address or patterns")
      .option('--no-acls', 'stop copying ACLs'),
    async () => (await definitions()).mirrorAlter,
  );
  runs(
    session,
    withConnection(mirror.command('pause <name>')).description('stop copying; the topics stay read-only'),
    async () => (await definitions()).mirrorPause,
  );
  runs(
    session,
    withConnection(mirror.command('resume <name>')).description('continue a paused mirror'),
    async () => (await definitions()).mirrorResume,
  );
  runs(
    session,
    withConsent(withConnection(mirror.command('recopy <name>')))
      .description('copy stopped partitions again; their present copies go to the trash')
      .option('--topics <regex>', 'only in the topics whose whole names match')
      .option('-p, --partition <numbers>', 'only these partitions, such as 0,2-4'),
    async () =>
      asksFirst((await import('../mirror/recopy.ts')).mirrorRecopy, { question: 'Copy them again?' }),
  );
  declareSwitches(mirror, session);
  runs(
    session,
    withConsent(withConnection(mirror.command('delete <name>')))
      .description('delete a mirror; promoted and failed-over topics stay')
      .option('--delete-topics', 'also delete the topics that it still copies'),
    async () =>
      asksFirst((await definitions()).mirrorDelete, {
        question: 'Delete it?',
        actsUnasked: true,
        onlyWith: 'deleteTopics',
      }),
  );
}

function declareSwitches(mirror: Command, session: Session): void {
  runs(
    session,
    withConsent(withConnection(mirror.command('promote <name>')))
      .description(
        "the planned switch: check that the source's producers have stopped, copy the rest, and allow writes",
      )
      .option(...SOME_TOPICS)
      .option(...TIMEOUT),
    async () => asksFirst((await switches()).mirrorPromote, { question: 'Promote?' }),
  );
  runs(
    session,
    withConsent(withConnection(mirror.command('failover <name>')))
      .description('allow writes at once, because the source is gone; its last records may be missing')
      .option(...SOME_TOPICS)
      .option(...TIMEOUT),
    async () => asksFirst((await switches()).mirrorFailover, { question: 'Fail over?' }),
  );
  runs(
    session,
    withConsent(withConnection(mirror.command('reverse <name>').requiredOption(...FROM)))
      .description('make the old source (-B) the standby of the cluster that was switched to (--from)')
      .option(...FROM_CONFIG)
      .option(...THROTTLE)
      .option(...TIMEOUT),
    async () => asksFirst((await switches()).mirrorReverse, { question: 'Reverse?' }),
  );
}
