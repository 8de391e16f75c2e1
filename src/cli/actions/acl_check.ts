import { ALL_ACLS, listAcls } from '../../client/admin/acls.ts';
import { describeConfigs } from '../../client/admin/configs.ts';
import type { ClusterClient } from '../../client/cluster_client.ts';
import { Errors } from '../../model/error_codes.ts';
import { type Failure, failed } from '../../model/failure.ts';
import { AclIndex } from '../../security/acl/acl_index.ts';
import { StandardAuthorizer } from '../../security/acl/standard_authorizer.ts';
import { NO_AUDIT } from '../../security/audit.ts';
import { ALLOW_ALL, type Authorizer, explanationText } from '../../security/authorizer.ts';
import { ExitCode, Misuse } from '../exit_codes.ts';
import { parseOperation, parsePrincipal, parseResource } from '../input/acl_words.ts';
import { facts } from '../output/blocks.ts';
import type { Action } from '../run_action.ts';

/** Matches only ACLs for all hosts. */
const ANY_HOST = '*';

export const aclCheck: Action<
  [user: string, operation: string, resource: string],
  { readonly host?: string }
> = async (context, [user, operationText, resourceText], { host = ANY_HOST }) => {
  const operation = parseOperation(operationText);
  if (failed(operation)) return operation;
  if (operation === 'ALL') return new Misuse('Choose one operation, such as Read');
  const resource = parseResource(resourceText);
  if (failed(resource)) return resource;
  const client = await context.connect();
  if (failed(client)) return client;
  const authorizer = await authorizerOf(client);
  if (failed(authorizer)) return authorizer;
  const principal = parsePrincipal(user);
  const explanation = authorizer.explain({ principal, host }, operation, resource.type, resource.name);
  const { isAllowed } = explanation;
  const why = explanationText(explanation);
  const { paint } = context.output;
  await context.output.show(
    { principal, operation, resourceType: resource.type, resourceName: resource.name, host, isAllowed, why },
    facts([
      ['User', principal],
      ['Operation', `${operation} on ${resource.type} ${resource.name}`],
      ['Allowed', isAllowed ? paint.good('yes') : paint.bad('no')],
      ['Why', why],
    ]),
  );
  return isAllowed ? ExitCode.ok : ExitCode.failed;
};

/** Decides as the brokers do, by their ACLs and settings. */
async function authorizerOf(client: ClusterClient): Promise<Authorizer | Failure> {
  const acls = await listAcls(client, ALL_ACLS);
  if (failed(acls)) return acls.code === Errors.SECURITY_DISABLED ? ALLOW_ALL : acls;
  const settings = await settingsOf(client);
  if (failed(settings)) return settings;
  const index = new AclIndex(acls.map((acl, at) => ({ ...acl, id: String(at) })));
  return new StandardAuthorizer({
    superUsers: new Set((settings.get('super.users') ?? '').split(';').map(text => text.trim())),
    allowsUncovered: settings.get('allow.everyone.if.no.acl.found') === 'true',
    acls: () => index,
    audit: NO_AUDIT,
  });
}

async function settingsOf(client: ClusterClient): Promise<ReadonlyMap<string, string> | Failure> {
  const broker = client.metadata.brokers.keys().next().value;
  const keys = ['super.users', 'allow.everyone.if.no.acl.found'];
  const described = await describeConfigs(client, [{ type: 'broker', name: String(broker) }], { keys });
  if (failed(described)) return described;
  const [entries] = described;
  if (entries === undefined || failed(entries)) return entries ?? new Map();
  return new Map(entries.flatMap(({ name, value }) => (value === null ? [] : [[name, value] as const])));
}
