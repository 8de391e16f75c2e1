import type { Command } from 'commander';
import { runs, type Session, withOutput } from '../run_action.ts';
import { noun } from './noun.ts';

export function declareSecure(program: Command, session: Session): void {
  const secure = noun(program, 'secure', 'set up TLS encryption, authentication and ACLs');
  runs(
    session,
    withOutput(secure.command('init <folder>'))
      .description(
        'write the files of a new cluster with TLS, authentication and ACLs: certificates, the settings of each broker, and those of clients',
      )
      .option(
        '--brokers <hosts>',
        'the host of each broker, separated by commas; the same host may occur several times',
        '127.0.0.1,127.0.0.1,127.0.0.1',
      )
      .option(
        '--port <number>',
        'port of the first broker on a host; others have the following ports',
        '9092',
      )
      .option('--install-dir <path>', 'where the certificates will be on the nodes (default: FOLDER)')
      .option('--log-dirs <paths>', 'log.dirs of each node, separated by commas (default: FOLDER/broker-ID)')
      .option('--admin <name>', 'the name of the administrator', 'admin'),
    async () => (await import('../actions/secure_init.ts')).secureInit,
  );
  runs(
    session,
    secure
      .command('certificate <folder> <name> <host...>')
      .description(
        'write a new certificate for a node into FOLDER/NAME.pem, signed by the CA that "secure init" created there: for a new node, or before the old certificate expires. The hosts are those at which clients and nodes find the node',
      ),
    async () => (await import('../actions/secure_certificate.ts')).secureCertificate,
  );
}
