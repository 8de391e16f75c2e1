import type { NodeMetadata } from '../../broker/start/metadata.ts';
import type { StartContext } from '../../broker/start/start_context.ts';
import { MetadataCredentials } from '../../controller/security/metadata_credentials.ts';
import { serve } from '../../handlers/api_handler.ts';
import { handleSaslHandshake } from '../../handlers/security/17_sasl_handshake.ts';
import { handleDescribeAcls } from '../../handlers/security/29_describe_acls.ts';
import { handleCreateAcls } from '../../handlers/security/30_create_acls.ts';
import { handleDeleteAcls } from '../../handlers/security/31_delete_acls.ts';
import { handleSaslAuthenticate } from '../../handlers/security/36_sasl_authenticate.ts';
import { handleCreateDelegationToken } from '../../handlers/security/38_create_delegation_token.ts';
import { handleRenewDelegationToken } from '../../handlers/security/39_renew_delegation_token.ts';
import { handleExpireDelegationToken } from '../../handlers/security/40_expire_delegation_token.ts';
import { handleDescribeDelegationToken } from '../../handlers/security/41_describe_delegation_token.ts';
import { handleDescribeUserScramCredentials } from '../../handlers/security/50_describe_user_scram_credentials.ts';
import { handleAlterUserScramCredentials } from '../../handlers/security/51_alter_user_scram_credentials.ts';
import { SaslHandshake } from '../../messages/17_sasl_handshake.ts';
import { DescribeAcls } from '../../messages/29_describe_acls.ts';
import { CreateAcls } from '../../messages/30_create_acls.ts';
import { DeleteAcls } from '../../messages/31_delete_acls.ts';
import { SaslAuthenticate } from '../../messages/36_sasl_authenticate.ts';
import { CreateDelegationToken } from '../../messages/38_create_delegation_token.ts';
import { RenewDelegationToken } from '../../messages/39_renew_delegation_token.ts';
import { ExpireDelegationToken } from '../../messages/40_expire_delegation_token.ts';
import { DescribeDelegationToken } from '../../messages/41_describe_delegation_token.ts';
import { DescribeUserScramCredentials } from '../../messages/50_describe_user_scram_credentials.ts';
import { AlterUserScramCredentials } from '../../messages/51_alter_user_scram_credentials.ts';
import { StandardAuthorizer } from '../../security/acl/standard_authorizer.ts';
import { ALLOW_ALL, type Authorizer } from '../../security/authorizer.ts';
import { tokenPasswordsOf } from '../../security/token_passwords.ts';
import { ALTER_CLUSTER, DESCRIBE_CLUSTER, FORWARDED } from './api_options.ts';
import type { Feature } from './feature.ts';

/** Authentication, ACLs, SCRAM users and delegation tokens. */
export const SECURITY: Feature<'authorizer' | 'credentials' | 'tokenPasswords'> = {
  start(context, parts) {
    const tokenPasswords = tokenPasswordsOf(context.node.current);
    const credentials = new MetadataCredentials({
      clock: context.ports.clock,
      metadata: parts.metadata,
      tokenPasswords,
    });
    return { services: { authorizer: makeAuthorizer(context, parts), credentials, tokenPasswords } };
  },
  apis: [
    serve(SaslHandshake, '0-1', handleSaslHandshake, { rights: [] }),
    serve(DescribeAcls, '1-3', handleDescribeAcls, { rights: DESCRIBE_CLUSTER }),
    serve(CreateAcls, '1-3', handleCreateAcls, { rights: ALTER_CLUSTER, ...FORWARDED }),
    serve(DeleteAcls, '1-3', handleDeleteAcls, { rights: ALTER_CLUSTER, ...FORWARDED }),
    serve(SaslAuthenticate, '0-2', handleSaslAuthenticate, { rights: [] }),
    serve(CreateDelegationToken, '1-3', handleCreateDelegationToken, {
      rights: [{ right: 'CREATE_TOKENS User', for: 'tokens for other users' }],
      ...FORWARDED,
    }),
    serve(RenewDelegationToken, '1-2', handleRenewDelegationToken, { rights: [], ...FORWARDED }),
    serve(ExpireDelegationToken, '1-2', handleExpireDelegationToken, { rights: [], ...FORWARDED }),
    serve(DescribeDelegationToken, '1-3', handleDescribeDelegationToken, {
      rights: [
        {
          right: 'DESCRIBE DelegationToken',
          or: 'DESCRIBE_TOKENS User',
          for: 'tokens of other users',
          each: true,
          denied: 'left out',
        },
      ],
    }),
    serve(DescribeUserScramCredentials, '0', handleDescribeUserScramCredentials, {
      rights: DESCRIBE_CLUSTER,
    }),
    serve(AlterUserScramCredentials, '0', handleAlterUserScramCredentials, {
      rights: ALTER_CLUSTER,
      ...FORWARDED,
    }),
  ],
};

function makeAuthorizer({ audit, node }: StartContext, { metadata }: NodeMetadata): Authorizer {
  const { allowEveryoneIfNoAclFound, authorizerClassName, superUsers } = node.current;
  if (authorizerClassName === '') return ALLOW_ALL;
  return new StandardAuthorizer({
    superUsers: new Set(superUsers),
    allowsUncovered: allowEveryoneIfNoAclFound,
    acls: () => (metadata.isCaughtUp ? metadata.image.acls.index : undefined),
    audit,
  });
}
