import assert from 'node:assert/strict';
import fs from 'node:fs';
import path from 'node:path';
import { test } from 'node:test';
import { globSync } from '../../scripts/files.ts';

const FOLDERS = ['.', 'chaos', 'conformance', 'examples/service', 'harness'];

const documents = FOLDERS.flatMap(folder =>
  fs
    .readdirSync(folder)
    .filter(name => name.endsWith('.md'))
    .map(name => path.join(folder, name)),
).concat(globSync('docs', '.md'), globSync('src', '.md'));

/** The text of a document without its blocks of code. */
function proseOf(document: string): string {
  return fs.readFileSync(document, 'utf8').replaceAll(/^```.*?^```$/gms, '');
}

/** The anchors that GitHub gives to the headings of a document. */
function anchorsOf(document: string): Set<string> {
  const headings = [...proseOf(document).matchAll(/^#+ (.+)$/gm)].map(([, heading]) => heading!);
  return new Set(
    headings.map(heading =>
      heading
        .toLowerCase()
        .replace(/[^\p{L}\d_ -]/gu, '')
        .replaceAll(' ', '-'),
    ),
  );
}

/** The files that a document links to, as paths from the project's root. */
function linksOf(document: string, text = proseOf(document)): string[] {
  return Array.from(text.matchAll(/\]\(([^)#]+)/g), ([, file]) => path.join(path.dirname(document), file!));
}

/** The paths in health reasons, help texts, the console and the systemd unit of 0.1.0. */
const OLD_PAGES = ['cli', 'monitoring', 'operating', 'security'].map(name => path.join('docs', `${name}.md`));
const OLD_ALERTS = `OfflinePartitions NoActiveController UnderMinIsr UnderReplicatedPartitions
  UncleanLeaderElection ReplicasNotRebuilt BrokerDown BrokersDown OfflineLogDirectory
  RunningOutOfSpace OutOfSpace OutOfSpaceSoon IsrChurn PreferredReplicaImbalance
  RequestHandlerIdle RequestLatency CertificateExpiration CertificateExpirationImminent
  CertificateRefused ConsumerGroupStopped ConsumerGroupStalled ConsumerGroupRewound
  ConsumerGroupLagging GroupUnread GroupRebalancing ShareRecordsArchived QuorumVoterLagging
  ControllerElectionsTooMany TransactionHanging AlertSinkFailing`.split(/\s+/);

test('the pages that 0.1.0 names forward to their successors', () => {
  for (const page of OLD_PAGES) assert.ok(linksOf(page).length > 0, page);
  const page = 'docs/operating.md';
  const lines = proseOf(page).split('\n');
  for (const anchor of OLD_ALERTS.map(name => name.toLowerCase())) {
    const [target] = linksOf(page, lines.find(line => line.includes(`id="${anchor}"`)) ?? '');
    assert.ok(target !== undefined && anchorsOf(target).has(anchor), anchor);
  }
});

test('only the page about 0.1.0 names commits', () => {
  const naming = ['README.md', ...globSync('docs', '.md')].filter(page =>
    /\b(?=\d*[a-f])(?=[a-f]*\d)[\da-f]{7,40}\b/.test(fs.readFileSync(page, 'utf8')),
  );
  assert.deepEqual(naming.map(path.normalize), [path.normalize('docs/operations/release-0.1.md')]);
});

test('every page of the manual is in an index', () => {
  const listed = new Set([
    ...OLD_PAGES,
    ...['docs/README.md', 'docs/runbook/README.md'].flatMap(index => [
      path.normalize(index),
      ...linksOf(index),
    ]),
  ]);
  assert.deepEqual(
    globSync('docs', '.md').filter(page => !listed.has(path.normalize(page))),
    [],
  );
});

test('links between documents lead to files and headings that exist', () => {
  const broken: string[] = [];
  let count = 0;
  for (const document of documents) {
    for (const [, link] of proseOf(document).matchAll(/\]\(([^)\s]+)\)/g)) {
      if (/^[a-z]+:/.test(link!)) continue;
      count++;
      const [file, anchor] = link!.split('#');
      const target = file === '' ? document : path.join(path.dirname(document), file!);
      const isThere = fs.existsSync(target) && (anchor === undefined || anchorsOf(target).has(anchor));
      if (!isThere) broken.push(`${document}: ${link}`);
    }
  }
  assert.ok(count > 50, `there are only ${count} links`);
  assert.deepEqual(broken, []);
});

test('the pages that the sources name exist', () => {
  const files = [...globSync('src', '.ts'), ...globSync('src', '.tsx'), 'systemd/odradek.service'];
  const named = files.flatMap(file => fs.readFileSync(file, 'utf8').match(/\bdocs\/[\w/-]+\.md/g) ?? []);
  assert.ok(named.length > 5);
  assert.deepEqual(
    named.filter(page => !fs.existsSync(page)),
    [],
  );
});
