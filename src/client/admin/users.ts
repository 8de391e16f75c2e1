import { DescribeUserScramCredentials } from '../../messages/50_describe_user_scram_credentials.ts';
import { AlterUserScramCredentials } from '../../messages/51_alter_user_scram_credentials.ts';
import { Errors } from '../../model/error_codes.ts';
import { Failure, failed } from '../../model/failure.ts';
import type { ScramMechanism } from '../../model/security.ts';
import type { RequestOf } from '../../peers/peer_connection.ts';
import {
  MIN_SCRAM_ITERATIONS,
  SALT_BYTES,
  SCRAM_HASHES,
  SCRAM_MECHANISMS,
  saltPasswordAside,
} from '../../security/scram_credential.ts';
import type { ClusterClient } from '../cluster_client.ts';
import { answeredFailure, notController } from './answers.ts';

/** A user who logs in with SCRAM. */
interface ScramUser {
  readonly name: string;
  readonly credentials: readonly { readonly mechanism: string; readonly iterations: number }[];
}

const mechanismOf = (number: number): ScramMechanism | undefined =>
  SCRAM_MECHANISMS.find(mechanism => SCRAM_HASHES[mechanism].number === number);

/** Lists users, sorted by name. Those without credentials are missing in the result. */
export async function listUsers(
  client: ClusterClient,
  names?: readonly string[],
): Promise<ScramUser[] | Failure> {
  const what = 'Cannot list the users';
  const response = await client.request(
    'controller',
    DescribeUserScramCredentials,
    { users: names?.map(name => ({ name })) ?? null },
    { errorOf: ({ errorCode, errorMessage }) => answeredFailure(errorCode, errorMessage, what) },
  );
  if (failed(response)) return response;
  const users: ScramUser[] = [];
  for (const { credentialInfos, errorCode, errorMessage, user: name } of response.results) {
    if (errorCode === Errors.RESOURCE_NOT_FOUND) continue;
    const failure = answeredFailure(errorCode, errorMessage, what);
    if (failure !== undefined) return failure;
    const credentials = credentialInfos.map(({ iterations, mechanism }) => ({
      mechanism: mechanismOf(mechanism) ?? `UNKNOWN(${mechanism})`,
      iterations,
    }));
    users.push({ name, credentials });
  }
  return users.sort((left, right) => (left.name < right.name ? -1 : 1));
}

export interface ScramPassword {
  readonly mechanism: ScramMechanism;
  readonly password: string;
  readonly iterations: number;
}

/** Sets the password of a user for all mechanisms. */
export function setPassword(
  client: ClusterClient,
  name: string,
  password: string,
): Promise<Failure | undefined> {
  const iterations = MIN_SCRAM_ITERATIONS;
  return setCredentials(
    client,
    name,
    SCRAM_MECHANISMS.map(mechanism => ({ mechanism, password, iterations })),
  );
}

/** Sets passwords of a user. Only salted forms of them leave this process. */
export async function setCredentials(
  client: ClusterClient,
  name: string,
  passwords: readonly ScramPassword[],
): Promise<Failure | undefined> {
  const changes = await Promise.all(
    passwords.map(async ({ iterations, mechanism, password }) => {
      const salt = Buffer.from(client.ports.random.bytes(SALT_BYTES));
      const salting = { salt, iterations };
      const saltedPassword = await saltPasswordAside(mechanism, password, salting);
      const { number } = SCRAM_HASHES[mechanism];
      return { deletions: [], upsertions: [{ name, mechanism: number, ...salting, saltedPassword }] };
    }),
  );
  return await alter(client, changes, `Cannot set the password of "${name}"`);
}

/** Removes all credentials of a user. */
export async function removeUser(client: ClusterClient, name: string): Promise<Failure | undefined> {
  const what = `Cannot remove the user "${name}"`;
  const users = await listUsers(client, [name]);
  if (failed(users)) return users;
  const changes = (users[0]?.credentials ?? []).flatMap(({ mechanism }) => {
    const known = SCRAM_MECHANISMS.find(each => each === mechanism);
    if (known === undefined) return [];
    return [deletion(name, known)];
  });
  if (changes.length === 0) return new Failure(Errors.RESOURCE_NOT_FOUND, `${what}: there is no such user`);
  return await alter(client, changes, what);
}

/** Removes the credentials of a user for some mechanisms. */
export function removeCredentials(
  client: ClusterClient,
  name: string,
  mechanisms: readonly ScramMechanism[],
): Promise<Failure | undefined> {
  return alter(
    client,
    mechanisms.map(each => deletion(name, each)),
    `Cannot remove a credential of "${name}"`,
  );
}

function deletion(name: string, mechanism: ScramMechanism): RequestOf<typeof AlterUserScramCredentials> {
  return { deletions: [{ name, mechanism: SCRAM_HASHES[mechanism].number }], upsertions: [] };
}

/** Makes one change after the other, because a request may change each user only once. */
async function alter(
  client: ClusterClient,
  changes: readonly RequestOf<typeof AlterUserScramCredentials>[],
  what: string,
): Promise<Failure | undefined> {
  for (const change of changes) {
    const response = await client.request('controller', AlterUserScramCredentials, change, {
      errorOf: ({ results }) =>
        notController(
          results.map(each => each.errorCode),
          what,
        ),
    });
    if (failed(response)) return response;
    const [result] = response.results;
    const failure = answeredFailure(result?.errorCode ?? -1, result?.errorMessage, what);
    if (failure !== undefined) return failure;
  }
  return undefined;
}
