/*
 * Every setting must have an effect or be marked `unused` in its table. To find the settings that code reads, the test
 * removes the properties of BrokerSettings, TopicSettings and GroupSettings and collects the errors of the compiler.
 */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { test } from 'node:test';
import { loadConfiguration } from '../../src/settings/configuration.ts';
import { groupSettings } from '../../src/settings/group_settings.ts';
import { GROUP_DEFAULTS, TOPIC_DEFAULTS } from '../../src/settings/synonyms.ts';
import { camelCase } from '../../src/settings/tables.ts';
import { topicSettings } from '../../src/settings/topic_settings.ts';

const ROOT = path.resolve(import.meta.dirname, '../..');
const COMPILER = path.join(ROOT, 'node_modules/typescript/bin/tsc');
/** Settings whose names are composed (`monitor/alerts/`, limits of groups' settings). */
const BY_RULE = /^alerts?[A-Z]|^group(Consumer|Share|Streams)M(in|ax)[A-Z].*(?<!MaxSize)$/;
/** Defaults of topics that follow from several settings. */
const TOPICS_TOO = [
  'logRetentionMs',
  'logRollMs',
  'logRollJitterMs',
  'logFlushIntervalMs',
  'logFlushSchedulerIntervalMs',
];

/** The compiler's errors when the settings have no properties. */
function complaints(): string {
  const folder = fs.mkdtempSync(path.join(os.tmpdir(), 'odradek-readers-'));
  try {
    fs.cpSync(path.join(ROOT, 'src'), path.join(folder, 'src'), { recursive: true });
    fs.symlinkSync(path.join(ROOT, 'node_modules'), path.join(folder, 'node_modules'));
    fs.copyFileSync(path.join(ROOT, 'package.json'), path.join(folder, 'package.json'));
    const config = JSON.parse(fs.readFileSync(path.join(ROOT, 'tsconfig.json'), 'utf8'));
    fs.writeFileSync(path.join(folder, 'tsconfig.json'), JSON.stringify({ ...config, include: ['src'] }));
    for (const [file, name] of [
      ['broker_settings', 'BrokerSettings'],
      ['topic_settings', 'TopicSettings'],
      ['group_settings', 'GroupSettings'],
    ] as const) {
      const place = path.join(folder, 'src/settings', `${file}.ts`);
      const declaration = new RegExp(`export interface ${name}\\s[^{]*\\{(\\}|.*?\\n\\})`, 's');
      const source = fs.readFileSync(place, 'utf8');
      assert.match(source, declaration);
      fs.writeFileSync(place, source.replace(declaration, `export interface ${name} {}`));
    }
    const { stdout } = spawnSync(process.execPath, [COMPILER, '--project', folder], { encoding: 'utf8' });
    return stdout;
  } finally {
    fs.rmSync(folder, { recursive: true });
  }
}

/** If settings are passed as another interface, the compiler names only some of its properties: these are all. */
function membersOf(name: string): string[] {
  const files = fs.readdirSync(path.join(ROOT, 'src'), { recursive: true, encoding: 'utf8' });
  for (const file of files.filter(each => each.endsWith('.ts'))) {
    const source = fs.readFileSync(path.join(ROOT, 'src', file), 'utf8');
    const declared = new RegExp(`interface ${name}\\s[^{]*\\{(.*?)\\n\\}`, 's').exec(source);
    if (declared !== null) return declared[1]!.match(/\w+(?=\??:)/g) ?? [];
  }
  return [];
}

test('every setting is read by some code or marked unused', () => {
  const outside = complaints()
    .split(/\n(?=\S)/)
    .filter(text => !text.startsWith('src/settings/'))
    .join('\n');
  const read = new Set(outside.match(/\w+/g));
  for (const [, name] of outside.matchAll(/from type '(\w+)'/g))
    for (const member of membersOf(name!)) read.add(member);
  const configuration = loadConfiguration({ hostname: 'host' });
  if (!('settings' in configuration)) assert.fail('the defaults are wrong');
  const topic = Object.keys(topicSettings(configuration.settings, new Map()));
  const group = Object.keys(groupSettings(configuration.settings, new Map()));
  const defaults = [...Object.values(TOPIC_DEFAULTS), ...Object.values(GROUP_DEFAULTS)];
  const viaOthers = new Set([...defaults.map(name => camelCase(name)), ...TOPICS_TOO]);
  const broker = Object.keys(configuration.settings).filter(
    name => !viaOthers.has(name as never) && !BY_RULE.test(name),
  );
  assert.ok(broker.length > 100 && topic.length > 20);
  assert.deepEqual(
    [...broker, ...topic, ...group].filter(name => !read.has(name)),
    [],
  );
});
