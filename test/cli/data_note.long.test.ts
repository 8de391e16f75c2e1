import assert from 'node:assert/strict';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { after, test } from 'node:test';
import { DataNote, mountPointOf, stateFolder } from '../../src/cli/node/data_note.ts';
import { Workplace } from '../support/node_process.ts';

const folder = fs.mkdtempSync(path.join(os.tmpdir(), 'odradek-note-'));
after(() => fs.rmSync(folder, { recursive: true, force: true }));

/** Creates a folder with the data of a cluster, and its note. */
function noted(name: string): { data: string; note: DataNote; state: string } {
  const data = path.join(folder, name, 'data');
  const state = path.join(folder, name, 'state');
  fs.mkdirSync(data, { recursive: true });
  fs.writeFileSync(path.join(data, 'meta.properties'), `version=1\nnode.id=1\ncluster.id=${name}\n`);
  const note = new DataNote(state, data);
  note.write();
  assert.equal(note.check(), undefined);
  return { data, note, state };
}

/** Changes the notes as if the data had been on another volume. */
function moveMount(state: string): void {
  const notes = path.join(state, 'data');
  for (const name of fs.readdirSync(notes)) {
    const file = path.join(notes, name);
    const note = JSON.parse(fs.readFileSync(file, 'utf8')) as object;
    fs.writeFileSync(file, JSON.stringify({ ...note, mountPoint: '/mnt/volume' }));
  }
}

test('an emptied folder or a missing volume stops the start, but a removed folder does not', () => {
  const { data, note, state } = noted('one');
  fs.rmSync(path.join(data, 'meta.properties'));
  assert.match(
    note.check()!.message,
    /data is empty, but had the data of the cluster one\. If a volume belongs there, mount it.*remove the folder, or start once with --override empty.log.dirs=accept/,
  );
  fs.rmdirSync(data);
  assert.equal(note.check(), undefined);
  moveMount(state);
  assert.match(
    note.check()!.message,
    /data does not exist, .* It was on the volume at \/mnt\/volume, which is not mounted/,
  );
  fs.mkdirSync(data);
  assert.match(note.check()!.message, /is empty, .* \/mnt\/volume/);
});

test('a renamed folder and a second node do not count as lost data', () => {
  const { data, note, state } = noted('two');
  const renamed = `${data}-renamed`;
  fs.renameSync(data, renamed);
  assert.equal(note.check(), undefined);
  const other = new DataNote(state, renamed);
  assert.equal(other.check(), undefined);
  other.write();
  assert.equal(
    fs.readdirSync(path.join(state, 'data')).length,
    1,
    'the note of the removed folder is removed too',
  );
  assert.equal(new DataNote(state, path.join(folder, 'elsewhere')).check(), undefined);
});

test('the node works without a note that cannot be written or read', () => {
  const { data, note, state } = noted('three');
  for (const name of fs.readdirSync(path.join(state, 'data')))
    fs.writeFileSync(path.join(state, 'data', name), '{');
  fs.rmSync(path.join(data, 'meta.properties'));
  assert.equal(note.check(), undefined);
  const file = path.join(folder, 'file');
  fs.writeFileSync(file, '');
  const blocked = new DataNote(file, data);
  fs.writeFileSync(path.join(data, 'meta.properties'), 'version=1\nnode.id=1\ncluster.id=x\n');
  blocked.write();
  assert.equal(blocked.check(), undefined);
});

test('notes are in the folder that the system or the user sets', () => {
  assert.equal(stateFolder({ HOME: '/home/me' }), '/home/me/.local/state/odradek');
  assert.equal(stateFolder({ HOME: '/home/me', XDG_STATE_HOME: '/state' }), '/state/odradek');
  assert.equal(stateFolder({ HOME: '/home/me', STATE_DIRECTORY: '/var/lib/a:/var/lib/b' }), '/var/lib/a');
  assert.equal(stateFolder({ HOME: '/home/me', ODRADEK_STATE_DIRECTORY: '/own' }), '/own');
  assert.equal(stateFolder({ HOME: '/home/me', ODRADEK_STATE_DIRECTORY: '' }), undefined);
  assert.equal(stateFolder({}), undefined);
  assert.equal(mountPointOf(path.join(folder, 'no/such')), mountPointOf(folder));
});

test('a single node does not form a new cluster if its volume is not mounted', {
  timeout: 60_000,
}, async () => {
  const place = await Workplace.make();
  const env = { ODRADEK_STATE_DIRECTORY: place.path('state') };
  const data = place.path('data');
  const settings = [`log.dirs=${data}`, 'http.listeners='];
  const first = place.serve(settings, { env });
  await first.ready();
  first.signal('SIGTERM');
  assert.equal(await first.ended(), 0);
  fs.renameSync(data, place.path('volume'));
  fs.mkdirSync(data);
  const refused = place.serve(settings, { env });
  assert.equal(await refused.ended(), 1);
  assert.ok(refused.log.some(({ message }) => /is empty, but had the data of the cluster/.test(message)));
  assert.deepEqual(fs.readdirSync(data), []);
  const anew = place.serve([...settings, 'empty.log.dirs=accept'], { env });
  await anew.ready();
});
