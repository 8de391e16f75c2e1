import { type Command, Option } from 'commander';
import { asksFirst, withConsent } from '../input/consent.ts';
import { runs, type Session, withConnection } from '../run_action.ts';
import { noun } from './noun.ts';

export function declareUser(program: Command, session: Session): void {
  const user = noun(program, 'user', 'manage SASL/SCRAM users (authentication)');
  runs(
    session,
    withConnection(user.command('list')).description('list the users'),
    async () => (await import('../actions/user_list.ts')).userList,
  );
  runs(
    session,
    withPassword(withConnection(user.command('add <name>'))).description(
      'add a user. The password is typed, or the first line of standard input. "acl add" grants permissions to the user',
    ),
    async () => (await import('../actions/user_password.ts')).userAdd,
  );
  runs(
    session,
    withPassword(withConnection(user.command('password <name>'))).description(
      'change the password of a user. Connections that are open stay open',
    ),
    async () => (await import('../actions/user_password.ts')).userPassword,
  );
  runs(
    session,
    withConsent(withConnection(user.command('remove <name...>'))).description(
      'remove users. Their ACLs stay: "acl remove --principal" removes these',
    ),
    async () =>
      asksFirst((await import('../actions/user_remove.ts')).userRemove, {
        question: 'Remove them?',
        actsUnasked: true,
      }),
  );
  // Lines of kafka-configs become this command. It is hidden, since other users of a machine see passwords in arguments.
  runs(
    session,
    withConnection(user.command('credentials <name>', { hidden: true }))
      .description('change SCRAM credentials with the options of kafka-configs')
      .option('--add-config <credentials>', 'such as SCRAM-SHA-256=[password=PASSWORD]')
      .option('--delete-config <mechanisms>', 'such as SCRAM-SHA-256'),
    async () => (await import('../actions/user_credentials.ts')).userCredentials,
  );
}

function withPassword(command: Command): Command {
  return command
    .option('--password-file <file>', 'read the password from the first line of this file')
    .addOption(
      new Option(
        '--as-node <file>',
        "on a broker: authenticate with the credentials in its server.properties, for example after the administrator's password is lost",
      ).conflicts(['bootstrapServer', 'profile', 'commandConfig', 'X']),
    );
}
