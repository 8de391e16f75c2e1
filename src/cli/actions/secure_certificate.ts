import fs from 'node:fs';
import path from 'node:path';
import { retryWhileLocked } from '../../io/locked_files.ts';
import { Errors } from '../../model/error_codes.ts';
import { Failure } from '../../model/failure.ts';
import { fileText } from '../../model/file_text.ts';
import { Misuse } from '../exit_codes.ts';
import type { Action } from '../run_action.ts';
import { AUTHORITY_KEY_FILE, isHost, nodePem, readAuthority } from '../secure/secured_cluster.ts';
import { AUTHORITY_FILE } from '../secure/secured_folder.ts';
import { shownPath } from '../shown_path.ts';

export const secureCertificate: Action<[folder: string, name: string, hosts: string[]], object> = async (
  context,
  [folder, name, hosts],
) => {
  const unfit = hosts.find(host => !isHost(host));
  if (unfit !== undefined) return new Misuse(`"${unfit}" is not the name or address of a host`);
  if (!/^[A-Za-z0-9][A-Za-z0-9._-]*$/.test(name)) return new Misuse(`"${name}" is not the name of a file`);
  const file = path.resolve(folder, `${name}.pem`);
  if (path.basename(file) === AUTHORITY_FILE)
    return new Misuse(`${AUTHORITY_FILE} is the certificate of the CA`);
  const read = (part: string) => fileText(fs.readFileSync(path.join(folder, part)));
  const fresh = `${file}.new`;
  try {
    const authority = readAuthority(read(AUTHORITY_KEY_FILE), read(AUTHORITY_FILE));
    // A node that watches the file sees either the old content or the new one.
    fs.rmSync(fresh, { force: true });
    const descriptor = fs.openSync(fresh, 'wx', 0o600);
    try {
      fs.writeFileSync(descriptor, nodePem(authority, hosts, Date.now()));
      keepAccess(descriptor, file);
    } finally {
      fs.closeSync(descriptor);
    }
    retryWhileLocked(() => fs.renameSync(fresh, file));
  } catch (error) {
    return new Failure(Errors.INVALID_REQUEST, `Cannot make the certificate: ${(error as Error).message}`);
  }
  context.note(`Wrote ${shownPath(file)}. A running node takes it within a minute, without a restart.`);
  return undefined;
};

/** Copies the old file's owner and group access: the node's user must be able to read a certificate that root renews. */
function keepAccess(descriptor: number, oldFile: string): void {
  const old = fs.statSync(oldFile, { throwIfNoEntry: false });
  if (old === undefined || process.getuid?.() !== 0) return;
  fs.fchownSync(descriptor, old.uid, old.gid);
  fs.fchmodSync(descriptor, old.mode & 0o640);
}
