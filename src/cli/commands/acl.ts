import type { Command } from 'commander';
import { asksFirst, withConsent } from '../input/consent.ts';
import { collect, runs, type Session, withConnection } from '../run_action.ts';
import { noun } from './noun.ts';

export function declareAcl(program: Command, session: Session): void {
  const acl = noun(program, 'acl', 'list, add, remove and check ACLs (authorization)');
  runs(
    session,
    withResources(withConnection(acl.command('list')))
      .description('list the ACLs, which say what users may do')
      .option('--principal <user>', 'only ACLs of this user; may be repeated', collect, []),
    async () => (await import('../actions/acl_list.ts')).aclList,
  );
  runs(
    session,
    withRights(withResources(withConnection(acl.command('add')))).description(
      'add ACLs that allow or deny operations, or those of a producer or consumer',
    ),
    async () => (await import('../actions/acl_add.ts')).aclAdd,
  );
  runs(
    session,
    withConsent(withRights(withResources(withConnection(acl.command('remove')))))
      .description('remove ACLs; the options of "acl add" remove what it added')
      .option('--principal <user>', 'all ACLs of this user; may be repeated', collect, []),
    async () =>
      asksFirst((await import('../actions/acl_remove.ts')).aclRemove, { question: 'Remove these ACLs?' }),
  );
  runs(
    session,
    withConnection(acl.command('check <user> <operation> <resource>'))
      .description(
        'show whether a user may do an operation, and why; the exit code is 1 if not. The resource is topic/NAME, group/NAME, transactional-id/NAME, delegation-token/ID, user/NAME or cluster',
      )
      .option('--host <ip>', 'the address of the client, for ACLs of single hosts'),
    async () => (await import('../actions/acl_check.ts')).aclCheck,
  );
}

function withResources(command: Command): Command {
  return command
    .option('-t, --topic <name>', 'a topic, or * for all; may be repeated', collect, [])
    .option('-g, --group <name>', 'a consumer group, or * for all; may be repeated', collect, [])
    .option('--transactional-id <id>', 'a transactional id, or * for all; may be repeated', collect, [])
    .option('--delegation-token <id>', 'a delegation token; may be repeated', collect, [])
    .option('--user-principal <user>', 'a user for whom others get tokens; may be repeated', collect, [])
    .option('--cluster', 'the cluster itself')
    .option(
      '--resource-pattern-type <type>',
      'literal, or prefixed for all names with this prefix; filters also accept any, and match for all ACLs that apply to a name',
    );
}

function withRights(command: Command): Command {
  return command
    .option('--allow-principal <user>', 'a user to allow, or * for all; may be repeated', collect, [])
    .option('--deny-principal <user>', 'a user to deny; may be repeated', collect, [])
    .option('--allow-host <ip>', 'the address of allowed users (default: any); may be repeated', collect, [])
    .option('--deny-host <ip>', 'the address of denied users (default: any); may be repeated', collect, [])
    .option('--operation <name>', 'such as Read or Write (default: All); may be repeated', collect, [])
    .option('--producer', 'all that a producer to the topics needs, also with --transactional-id')
    .option('--idempotent', 'with --producer: also what idempotent producers need on old clusters')
    .option('--consumer', 'all that a consumer of the topics in the groups needs');
}
