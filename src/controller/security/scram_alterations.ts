import type {
  AlterUserScramCredentialsRequest,
  AlterUserScramCredentialsResponse,
} from '../../messages/51_alter_user_scram_credentials.ts';
import type { ImportRequest } from '../../messages/imports/import_calls.ts';
import { scramRecord } from '../../metadata/image/scram_image.ts';
import { type MetadataRecord, metadataRecord } from '../../metadata/metadata_record.ts';
import { hasScramCredentials } from '../../metadata/metadata_version.ts';
import { type ErrorCode, Errors } from '../../model/error_codes.ts';
import { Failure, failed } from '../../model/failure.ts';
import { groupBy } from '../../model/group_by.ts';
import { MAX_REQUEST_RESOURCES, MAX_SALT_BYTES } from '../../model/limits.ts';
import type { MessageInput } from '../../protocol/schema.ts';
import {
  MAX_SCRAM_ITERATIONS,
  MIN_SCRAM_ITERATIONS,
  SCRAM_HASHES,
  SCRAM_MECHANISMS,
  scramCredential,
} from '../../security/scram_credential.ts';
import type { ControllerContext } from '../controller_context.ts';
import { type Decision, separately } from '../decision.ts';
import type { StepRules } from '../request_steps.ts';
import { userWasAdded } from './first_admin.ts';

type Deletion = AlterUserScramCredentialsRequest['deletions'][number];
type Upsertion = AlterUserScramCredentialsRequest['upsertions'][number];

/** A request with its deletions and upsertions in one list. */
interface ScramChanges {
  readonly changes: readonly (Deletion | Upsertion)[];
  /** Always undefined: the protocol has no timeout for these requests. */
  readonly timeoutMs?: number;
}

/** The credentials of one call are added in one batch. */
const MAX_STORED_CREDENTIALS = 1_000;

export const CHANGED_CREDENTIALS: StepRules<ScramChanges, 'changes', 'results'> = {
  entriesIn: 'changes',
  resultsIn: 'results',
  keyOf: ({ name }) => name,
  maxSize: MAX_REQUEST_RESOURCES,
};

/** Sets and deletes the SCRAM credentials of users (KIP-554). A user who is refused does not affect the others. */
export function alterScramCredentials(
  context: ControllerContext,
  { changes }: ScramChanges,
): Decision<MessageInput<typeof AlterUserScramCredentialsResponse>> {
  const records: MetadataRecord[] = [];
  const results = Array.from(
    groupBy(changes, ({ name }) => name),
    ([user, ofUser]) => {
      const record = recordOf(context, ofUser);
      if (failed(record)) return { user, errorCode: record.code, errorMessage: record.message };
      records.push(record);
      return { user, errorCode: Errors.NONE, errorMessage: null };
    },
  );
  const hasUser = records.some(({ type }) => type === 'UserScramCredentialRecord');
  return separately({ throttleTimeMs: 0, results }, [...records, ...(hasUser ? userWasAdded(context) : [])]);
}

/** Adds users with the credentials that another cluster has stored. Existing users stay as they are. */
export function addStoredUsers(
  context: ControllerContext,
  users: ImportRequest['users'],
): MetadataRecord[] | Failure {
  if (users.length > MAX_STORED_CREDENTIALS)
    return refuse(Errors.INVALID_REQUEST, `the request has more than ${MAX_STORED_CREDENTIALS}`);
  const records: MetadataRecord[] = [];
  for (const { name, mechanism, ...credential } of users) {
    const { iterations, salt, serverKey, storedKey } = credential;
    // A credential for any password shows whether the other fields are valid, and how long keys are.
    const sample = recordOfOne(context, { name, mechanism, iterations, salt, saltedPassword: storedKey });
    if (failed(sample)) return sample;
    const keyBytes = sample.type === 'UserScramCredentialRecord' ? sample.value.storedKey.length : 0;
    if (storedKey.length !== keyBytes || serverKey.length !== keyBytes)
      return refuse(Errors.UNACCEPTABLE_CREDENTIAL, `the keys of ${name} must have ${keyBytes} bytes`);
    if (!context.image.scramCredentials.users.has(name))
      records.push(scramRecord(name, mechanism, credential));
  }
  return records.length === 0 ? [] : [...records, ...userWasAdded(context)];
}

const refuse = (code: ErrorCode, why: string) =>
  new Failure(code, `Cannot change the SCRAM credential: ${why}`);

/** @param changes the changes of one user. Like Kafka, a request may have only one of them. */
function recordOf(context: ControllerContext, changes: ScramChanges['changes']): MetadataRecord | Failure {
  const change = changes[0]!;
  const record = recordOfOne(context, change);
  if (failed(record) || changes.length === 1) return record;
  const text = `the request changes the user ${change.name} ${changes.length} times: send one change after the other`;
  return refuse(Errors.DUPLICATE_RESOURCE, text);
}

function recordOfOne(
  { image, metadataVersion }: ControllerContext,
  change: Deletion | Upsertion,
): MetadataRecord | Failure {
  const { mechanism: number, name } = change;
  if (!hasScramCredentials(metadataVersion)) {
    const text = 'the metadata.version is too low: upgrade it to 3.5-IV2 or later';
    return refuse(Errors.UNSUPPORTED_VERSION, text);
  }
  if (name === '') return refuse(Errors.UNACCEPTABLE_CREDENTIAL, 'the user name is empty');
  const mechanism = SCRAM_MECHANISMS.find(each => SCRAM_HASHES[each].number === number);
  if (mechanism === undefined) {
    const text = `${number} is not the number of ${SCRAM_MECHANISMS.join(' or ')}`;
    return refuse(Errors.UNSUPPORTED_SASL_MECHANISM, text);
  }
  if (!('iterations' in change)) {
    return image.scramCredentials.of(mechanism, name) === undefined
      ? refuse(Errors.RESOURCE_NOT_FOUND, `the user ${name} has none for ${mechanism}`)
      : metadataRecord('RemoveUserScramCredentialRecord', 0, { name, mechanism: number });
  }
  const { iterations, salt, saltedPassword } = change;
  if (iterations < MIN_SCRAM_ITERATIONS || iterations > MAX_SCRAM_ITERATIONS) {
    const bounds = `${MIN_SCRAM_ITERATIONS} to ${MAX_SCRAM_ITERATIONS}`;
    return refuse(Errors.UNACCEPTABLE_CREDENTIAL, `it has ${iterations} iterations, but must have ${bounds}`);
  }
  if (salt.length > MAX_SALT_BYTES) {
    const text = `its salt has ${salt.length} bytes, but may have ${MAX_SALT_BYTES}`;
    return refuse(Errors.UNACCEPTABLE_CREDENTIAL, text);
  }
  return scramRecord(name, number, scramCredential(mechanism, saltedPassword, { salt, iterations }));
}
