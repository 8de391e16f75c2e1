import { Errors } from '../../model/error_codes.ts';
import { Failure } from '../../model/failure.ts';
import type { Setting, Table } from '../../settings/setting.ts';
import { isStorage } from '../../settings/storage.ts';
import {
  BROKER_SETTINGS,
  CLIENT_METRICS_SETTINGS,
  GROUP_SETTINGS,
  TOPIC_SETTINGS,
} from '../../settings/tables.ts';
import { Misuse } from '../exit_codes.ts';
import { facts, table } from '../output/blocks.ts';
import type { Action } from '../run_action.ts';

const TABLES: Readonly<Record<string, Table>> = {
  broker: BROKER_SETTINGS,
  topic: TOPIC_SETTINGS,
  group: GROUP_SETTINGS,
  'client-metrics': CLIENT_METRICS_SETTINGS,
};

/** When a setting takes effect. */
const UPDATES = {
  'read-only': 'only when the broker starts',
  'per-broker': 'at any time, for one broker',
  'cluster-wide': 'at any time, for one broker or all',
} as const;

export const configDescribe: Action<[key: string | undefined], { readonly of?: string }> = async (
  context,
  [key],
  { of: kind },
) => {
  if (kind !== undefined && !Object.hasOwn(TABLES, kind)) {
    return new Misuse(`--of must be one of ${Object.keys(TABLES).join(', ')}, not "${kind}"`);
  }
  const all = Object.entries(TABLES)
    .filter(([name]) => kind === undefined || name === kind)
    .flatMap(([name, settings]) =>
      Object.values(settings)
        .filter(setting => key !== undefined || !isInternal(setting))
        .map(setting => describe(name, setting)),
    );
  const exact = all.filter(({ name }) => name === key);
  const listed = all.filter(({ name }) => !isStorage(name));
  const rows =
    key === undefined ? listed : exact.length > 0 ? exact : listed.filter(({ name }) => name.includes(key));
  if (rows.length === 0) {
    return new Failure(Errors.INVALID_CONFIG, `No setting is named "${key}" or contains it`);
  }
  if (exact.length > 0) {
    const blocks = exact.map(setting =>
      facts([
        ['Setting', setting.name],
        ['Of', setting.of],
        ['Type', setting.type],
        ['Default', setting.default],
        ['Allowed', setting.allowed],
        ['Changes', setting.of === 'broker' ? UPDATES[setting.update] : 'at any time'],
        ['What it does', setting.doc],
        ...(setting.unused === null ? [] : ([['Has no effect', setting.unused]] as const)),
      ]),
    );
    await context.output.show(exact, ...blocks);
    return undefined;
  }
  const block = table(
    [
      { header: 'SETTING', value: row => row.name },
      { header: 'OF', value: row => row.of },
      { header: 'TYPE', value: row => row.type, isWide: true },
      { header: 'DEFAULT', value: row => row.default, canBeShortened: true },
      { header: 'WHAT IT DOES', value: row => row.doc, hasSentences: true },
    ],
    rows,
    { empty: 'None' },
  );
  await context.output.show(rows, block);
  return undefined;
};

/** Settings for tests, and those that only exist so that Kafka's files are accepted. They are found by name. */
const isInternal = ({ hidden, name, unused }: Setting): boolean =>
  hidden && (unused !== undefined || name.startsWith('internal.'));

function describe(of: string, { allowed, defaultText, doc, name, type, unused, update }: Setting) {
  return { name, of, type, default: defaultText, allowed, update, doc, unused: unused ?? null };
}
