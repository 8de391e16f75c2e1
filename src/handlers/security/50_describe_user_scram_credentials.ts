import type {
  DescribeUserScramCredentials,
  DescribeUserScramCredentialsRequest,
} from '../../messages/50_describe_user_scram_credentials.ts';
import { Errors } from '../../model/error_codes.ts';
import { groupBy } from '../../model/group_by.ts';
import type { MessageInput } from '../../protocol/schema.ts';
import type { Services } from '../broker_services.ts';
import type { RequestContext } from '../request_context.ts';

type Response = MessageInput<(typeof DescribeUserScramCredentials)['response']>;

/** Lists the users who can log in through SCRAM, with their mechanisms but without secrets (KIP-554). */
export function handleDescribeUserScramCredentials(
  { users: named }: DescribeUserScramCredentialsRequest,
  _context: RequestContext,
  { metadata }: Services<'metadata'>,
): Response {
  const { users } = metadata.image.scramCredentials;
  // Like null, an empty list stands for all users.
  const wanted = named === null || named.length === 0 ? Array.from(users.keys(), name => ({ name })) : named;
  const results = Array.from(
    groupBy(wanted, ({ name }) => name),
    ([user, same]) => {
      const credentials = users.get(user);
      const refuse = (errorCode: number, why: string) => ({
        user,
        errorCode,
        errorMessage: `Cannot describe the SCRAM credentials: ${why}`,
        credentialInfos: [],
      });
      if (same.length > 1)
        return refuse(Errors.DUPLICATE_RESOURCE, `the user ${user} is in the request twice`);
      if (credentials === undefined) return refuse(Errors.RESOURCE_NOT_FOUND, `the user ${user} has none`);
      return {
        user,
        errorCode: Errors.NONE,
        errorMessage: null,
        credentialInfos: Array.from(credentials, ([mechanism, { iterations }]) => ({
          mechanism,
          iterations,
        })),
      };
    },
  );
  return { throttleTimeMs: 0, errorCode: Errors.NONE, errorMessage: null, results };
}
