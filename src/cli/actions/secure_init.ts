import { randomBytes } from 'node:crypto';
import fs from 'node:fs';
import path from 'node:path';
import { configFileOf, dataOf } from '../../cluster/local_layout.ts';
import { makeFolder } from '../../io/make_folder.ts';
import { Errors } from '../../model/error_codes.ts';
import { Failure, failed } from '../../model/failure.ts';
import { formatHostPort, isLoopback } from '../../settings/address.ts';
import { Misuse } from '../exit_codes.ts';
import { parseCount } from '../input/parse.ts';
import { table, text } from '../output/blocks.ts';
import { paddingOf, widthOf } from '../output/text_width.ts';
import type { Action } from '../run_action.ts';
import {
  AUTHORITY_KEY_FILE,
  isHost,
  placeNodes,
  type SecuredNode,
  securedFiles,
} from '../secure/secured_cluster.ts';
import { AUTHORITY_FILE, CLIENT_FILE_ENDINGS } from '../secure/secured_folder.ts';
import { shownPath } from '../shown_path.ts';

interface Options {
  readonly brokers: string;
  readonly port: string;
  readonly admin: string;
  readonly installDir?: string;
  readonly logDirs?: string;
}

const MOST_BROKERS = 9;
const MOST_PORT = 65_000;
const SECRET_BYTES = 16;
/** Only the owner reads them. */
const FILE_MODE = 0o600;
const FOLDER_MODE = 0o700;

export const secureInit: Action<[folder: string], Options> = async (context, [folderName], options) => {
  const { admin: name } = options;
  const hosts = options.brokers.split(',').map(host => host.trim());
  const unfit = hosts.find(host => !isHost(host));
  if (unfit !== undefined) return new Misuse(`--brokers: "${unfit}" is not the name or address of a host`);
  if (hosts.length > MOST_BROKERS) return new Misuse(`--brokers names more than ${MOST_BROKERS} brokers`);
  const port = parseCount(options.port, '--port');
  if (failed(port)) return port;
  if (port > MOST_PORT) return new Misuse(`--port must be ${MOST_PORT} or less`);
  if (!/^[A-Za-z0-9][A-Za-z0-9._@-]*$/.test(name)) {
    return new Misuse('--admin must be a name of letters, digits, ".", "_", "@" and "-"');
  }
  const misuse = checkPaths(options, hosts);
  if (misuse !== undefined) return misuse;
  const folder = path.resolve(folderName);
  const { installDir = folder, logDirs } = options;
  const [password, sessionSecret] = [newSecret(), newSecret()];
  const admin = { name, password };
  const files = securedFiles({
    folder,
    installDir,
    logDirs,
    hosts,
    port,
    admin,
    sessionSecret,
    nowMs: Date.now(),
  });
  const failure = write(folder, files);
  if (failure !== undefined) return failure;
  const nodes = placeNodes({ hosts, port });
  const clients = path.join(folder, `${name}.properties`);
  const rows = nodes.map(({ host, id, port: own }) => ({
    broker: id,
    address: formatHostPort({ host, port: own }),
    settings: shownPath(configFileOf(folder, id)),
  }));
  await context.output.show(
    { folder, brokers: rows, admin: name, clients },
    table(
      [
        { header: 'BROKER', value: row => row.broker },
        { header: 'LISTENS ON', value: row => row.address },
        { header: 'SETTINGS', value: row => row.settings },
      ],
      rows,
      { empty: '' },
    ),
    text(nextSteps({ folder, installDir, name, nodes })),
  );
  return undefined;
};

function checkPaths({ installDir, logDirs }: Options, hosts: readonly string[]): Misuse | undefined {
  const isUnfit = (each: string) => !path.isAbsolute(each) || /[\r\n]/.test(each);
  if (installDir !== undefined && isUnfit(installDir))
    return new Misuse('--install-dir must be an absolute path');
  if (logDirs === undefined) {
    return installDir === undefined
      ? undefined
      : new Misuse('--install-dir needs --log-dirs: the place for the data on each node');
  }
  if (logDirs.split(',').some(each => isUnfit(each.trim())))
    return new Misuse('--log-dirs must be absolute paths');
  if (new Set(hosts).size < hosts.length) {
    return new Misuse(
      '--log-dirs needs a different host for each of --brokers, since brokers cannot share a directory',
    );
  }
  return undefined;
}

/** Has no character that shells or command lines treat in their own way. */
const newSecret = () => randomBytes(SECRET_BYTES).toString('hex');

/** Writes the files, unless one of them exists. */
function write(folder: string, files: ReadonlyMap<string, string>): Failure | undefined {
  const present = [...files.keys()].find(file => fs.existsSync(file));
  if (present !== undefined) {
    const what = `${shownPath(present)} exists, and another cluster may need it: choose another folder`;
    return new Failure(Errors.INVALID_REQUEST, what);
  }
  try {
    makeFolder(folder, { mode: FOLDER_MODE });
    for (const [file, content] of files) fs.writeFileSync(file, content, { mode: FILE_MODE, flag: 'wx' });
    return undefined;
  } catch (error) {
    return new Failure(Errors.INVALID_REQUEST, `Cannot write into ${folder}: ${(error as Error).message}`);
  }
}

interface Steps {
  readonly folder: string;
  readonly installDir: string;
  readonly name: string;
  readonly nodes: readonly SecuredNode[];
}

const CLIENTS: readonly (readonly [kind: keyof typeof CLIENT_FILE_ENDINGS, clients: string])[] = [
  ['java', "Java, Kafka's tools (--command-config), odradek (--profile)"],
  ['librdkafka', 'C, Python, Go, .NET'],
  ['kafkajs', 'kafkajs'],
];

function nextSteps({ folder, installDir, name, nodes }: Steps): string {
  const shown = (file: string) => shownPath(path.join(folder, file));
  const profile = `--profile ${shown(`${name}${CLIENT_FILE_ENDINGS.java}`)}`;
  const start =
    installDir === folder && nodes.every(({ host }) => isLoopback(host))
      ? `Start the cluster:

  odradek dev --data ${shownPath(folder)}`
      : `Copy ${AUTHORITY_FILE} and the files of each broker, such as ${path.basename(dataOf(folder, 1))}.*, to the folder ${installDir} of its host, and make the user that runs the node their owner. Start it there:

  odradek serve -c ${configFileOf(installDir, 1)}

The systemd unit can't write to /etc, so it needs --log-dirs. docs/deployment/security.md has the steps.`;
  const files = CLIENTS.map(([kind, clients]) => [shown(`${name}${CLIENT_FILE_ENDINGS[kind]}`), clients]);
  const width = Math.max(...files.map(([file]) => widthOf(file!)));
  return `${start}

Then, from another terminal, as the administrator "${name}":

  odradek topic create greetings ${profile}
  odradek user add alice ${profile}
  odradek acl add --allow-principal alice --producer -t greetings ${profile}

Settings for clients, with the administrator's password:

${files.map(([file, clients]) => `  ${file}${paddingOf(file!, width)}   ${clients}`).join('\n')}

Keep ${shown(AUTHORITY_KEY_FILE)} where only you can read it: it makes certificates of nodes, which may do everything.`;
}
