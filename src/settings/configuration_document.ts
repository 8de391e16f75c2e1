import type { Setting, Table } from './setting.ts';
import { entryOf } from './setting.ts';
import { GROUP_DEFAULTS, TOPIC_DEFAULTS } from './synonyms.ts';
import { ALERT_RULES, ALERT_SETTINGS } from './tables/alerts.ts';
import { BACKUP_SETTINGS } from './tables/backup.ts';
import { CLEANER_SETTINGS } from './tables/cleaner.ts';
import { CONSOLE_SETTINGS } from './tables/console.ts';
import { GROUP_COORDINATOR_SETTINGS } from './tables/groups.ts';
import { LOG_SETTINGS } from './tables/log.ts';
import { MONITORING_SETTINGS } from './tables/monitoring.ts';
import { NETWORK_SETTINGS } from './tables/network.ts';
import { QUORUM_SETTINGS } from './tables/quorum.ts';
import { QUOTA_SETTINGS } from './tables/quotas.ts';
import { REPLICATION_SETTINGS } from './tables/replication.ts';
import { SASL_SETTINGS } from './tables/sasl.ts';
import { SECURITY_SETTINGS } from './tables/security.ts';
import { SHARE_SETTINGS } from './tables/share.ts';
import { TIERING_SETTINGS } from './tables/tiering.ts';
import { TLS_SETTINGS } from './tables/tls.ts';
import { TRANSACTION_SETTINGS } from './tables/transactions.ts';
import { BROKER_SETTINGS, CLIENT_METRICS_SETTINGS, GROUP_SETTINGS, TOPIC_SETTINGS } from './tables.ts';

/** Settings of brokers and controllers by subject. Tables that are not here have only settings without effect. */
const SUBJECTS: readonly (readonly [title: string, table: Table])[] = [
  ['Nodes and the quorum', QUORUM_SETTINGS],
  ['Listeners and requests', NETWORK_SETTINGS],
  ['Logs and defaults of topics', LOG_SETTINGS],
  ['Compaction', CLEANER_SETTINGS],
  ['Tiered storage', TIERING_SETTINGS],
  ['Continuous backup', BACKUP_SETTINGS],
  ['Replication and self-healing', REPLICATION_SETTINGS],
  ['Consumer groups', GROUP_COORDINATOR_SETTINGS],
  ['Share groups', SHARE_SETTINGS],
  ['Transactions and idempotent producers', TRANSACTION_SETTINGS],
  ['Quotas', QUOTA_SETTINGS],
  ['TLS, authentication and ACLs', { ...TLS_SETTINGS, ...SASL_SETTINGS, ...SECURITY_SETTINGS }],
  ['HTTP, metrics and the console', { ...MONITORING_SETTINGS, ...CONSOLE_SETTINGS }],
];

const HEAD = `# Settings

This page is generated from \`src/settings/tables/\` by \`npm run docs -- configuration\`.

Settings have Kafka's names, types, defaults and ranges. **Odradek** marks settings that Kafka does not have. A few defaults differ:

- \`process.roles\`, \`node.id\`, \`listeners\`, \`controller.listener.names\` and \`log.dir\`, so that a single node starts without any
  configuration;
- \`broker.heartbeat.interval.ms\`, \`broker.session.timeout.ms\` and \`controller.quorum.fetch.timeout.ms\`, so that a dead node is
  noticed sooner;
- \`max.connections\`, \`max.connections.per.ip\` and \`max.connection.creation.rate\`, which Kafka leaves unlimited;
- \`default.replication.factor\` and \`min.insync.replicas\`, which [follow the size of the cluster](../concepts/replication.md) unless they are set.

A setting can be set in several places. The last of these has precedence:

1. the default
2. server.properties
3. an environment variable, as in Kafka's images: \`KAFKA_LOG_RETENTION_HOURS\`
4. \`--override key=value\`
5. at run time for all brokers, with \`kafka-configs\` or \`odradek config set broker KEY=VALUE\`
6. at run time for one broker

The column "change" says what is possible at run time: **restart** means that a change needs a restart, **broker** that the setting
can be changed for one broker, **cluster** that it can be changed for one or for all. Lists are separated by commas. 2147483647 and
9223372036854775807, the largest int and long, stand for no limit.
`;

const CHANGES = { 'read-only': 'restart', 'per-broker': 'broker', 'cluster-wide': 'cluster' } as const;

/** All settings as a page of Markdown, by subject. */
export function configurationDocument(): string {
  return [
    HEAD,
    ...SUBJECTS.map(([title, table]) => `## ${title}\n\n${brokerTable(table)}\n`),
    `## Alerts\n\n${alertsText()}\n`,
    `## Topics\n\nSet when a topic is created, and changed at any time.\n\n${ownTable(TOPIC_SETTINGS, TOPIC_DEFAULTS)}\n`,
    `## Groups\n\nSet for one group with \`odradek config set group/NAME KEY=VALUE\` or \`kafka-configs --entity-type groups\`, and changed at any time.\n\n${ownTable(GROUP_SETTINGS, GROUP_DEFAULTS)}\n`,
    `## Accepted without effect\n\n${unusedText()}\n`,
  ].join('\n');
}

function brokerTable(settings: Table): string {
  return markdownTable(
    ['setting', 'what it does', 'values', 'default', 'change'],
    inForce(settings).map(each => [
      shownName(each),
      asMarkdown(each.doc),
      shownValues(each),
      shownDefault(each),
      CHANGES[each.update],
    ]),
  );
}

/** Settings of topics, whose defaults are mostly settings of brokers. */
function ownTable(settings: Table, defaults: Readonly<Record<string, string>>): string {
  return markdownTable(
    ['setting', 'what it does', 'values', 'default'],
    inForce(settings).map(each => {
      const brokerName = entryOf(defaults, each.name);
      const defaultText = brokerName === undefined ? shownDefault(each) : `that of \`${brokerName}\``;
      return [shownName(each), asMarkdown(each.doc), shownValues(each), defaultText];
    }),
  );
}

function alertsText(): string {
  const general = Object.entries(ALERT_SETTINGS).filter(([name]) => !name.startsWith('alert.'));
  const rules = Object.keys(ALERT_RULES).map(name => {
    const of = (what: string) => entryOf<Setting>(ALERT_SETTINGS, `alert.${name}.${what}`);
    const threshold = of('threshold');
    return [
      `\`alert.${name}\``,
      asMarkdown(ALERT_RULES[name as keyof typeof ALERT_RULES].when),
      shownDefault(of('severity')!),
      shownDefault(of('for.ms')!),
      threshold === undefined ? '' : `${shownDefault(threshold)}. ${threshold.doc}`,
    ];
  });
  return `[Alerts](../operations/alerts.md) explains rules and receivers. Kafka has none of these settings.

${brokerTable(Object.fromEntries(general))}

Each built-in rule has the settings \`alert.RULE.severity\` (critical, warning, info, or off) and \`alert.RULE.for.ms\`, which is how
long the condition must last before the alert fires. Some have \`alert.RULE.threshold\`. They can be changed for the cluster at run
time. The table has their defaults.

${markdownTable(['rule', 'condition', 'severity', 'for.ms', 'threshold'], rules)}`;
}

/** Settings that are accepted because Kafka has them, by the reason why they do nothing. */
function unusedText(): string {
  const namesByReason = new Map<string, Set<string>>();
  for (const table of [BROKER_SETTINGS, TOPIC_SETTINGS, GROUP_SETTINGS, CLIENT_METRICS_SETTINGS]) {
    for (const { name, unused } of Object.values<Setting>(table)) {
      if (unused === undefined) continue;
      const names = namesByReason.get(unused);
      if (names === undefined) namesByReason.set(unused, new Set([name]));
      else names.add(name);
    }
  }
  const lines = Array.from(
    namesByReason,
    ([why, names]) => `- ${why}: ${Array.from(names, each => `\`${each}\``).join(', ')}`,
  );
  return `Odradek accepts these settings of brokers, topics, groups and client metrics because Kafka has them. At its start a node warns of\nthose in its configuration.\n\n${lines.join('\n')}`;
}

function inForce(settings: Table): Setting[] {
  return Object.values(settings).filter(({ unused }) => unused === undefined);
}

const shownName = ({ name, ours }: Setting) => `\`${name}\`${ours ? ' **Odradek**' : ''}`;

function shownDefault({ defaultText, type }: Setting): string {
  if (defaultText === null) return 'none';
  return defaultText === '' ? `an empty ${type === 'list' ? 'list' : 'text'}` : `\`${defaultText}\``;
}

/** The type and what is allowed, without the bounds that follow from the type. */
function shownValues({ type, allowed }: Setting): string {
  const range = /^a (?:whole )?number(.*)$/.exec(allowed)?.[1];
  if (range === undefined) {
    if (allowed === 'a text' || type === 'boolean') return type;
    return allowed
      .replace(/^an? /, '')
      .replace(', separated by commas', '')
      .replace(' of texts', '')
      .replace(' and not empty', ', not empty');
  }
  const shown = range
    .replace(/ (of 64 bits|from -2147483648 to 2147483647)/, '')
    .replace(/ from (\d+) to (2147483647|32767)/, ' of $1 or more')
    .replace(/^ of/, ',');
  return `${type}${shown}`;
}

function markdownTable(head: readonly string[], rows: readonly (readonly string[])[]): string {
  const line = (cells: readonly string[]) => `| ${cells.join(' | ')} |`;
  return [line(head), `|${'---|'.repeat(head.length)}`, ...rows.map(line)].join('\n');
}

const NAME_IN_TEXT = /(?<![\w.])(?:__\w+|[a-z]+(?:\.(?:[A-Za-z]+|<[a-z]+>))+(?:=\w+)?)/g;

/** A description in Markdown: names of settings, topics and classes as code. */
function asMarkdown(text: string): string {
  return text.replace(NAME_IN_TEXT, '`$&`').replaceAll('*', '\\*');
}
