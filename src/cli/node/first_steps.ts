import { formatHttpAddress, type HttpAddress } from '../../settings/address.ts';
import { paddingOf, widthOf } from '../output/text_width.ts';

interface StartedNode {
  readonly listeners: readonly { readonly name: string; readonly host: string; readonly port: number }[];
  /** The addresses of the console. */
  readonly http: readonly HttpAddress[];
  readonly logDirs: readonly string[];
  /** The path of an example that sends and reads records, if there is one. */
  readonly example: string | undefined;
  /** The word with which the user calls the program. */
  readonly program: string;
}

const ANY_ADDRESS: ReadonlySet<string> = new Set(['', '0.0.0.0', '::']);

const reachable = (host: string) => (ANY_ADDRESS.has(host) ? '127.0.0.1' : host);

/** Returns the text of `serve --hints`: the address of the node, and commands to try next. */
export function firstSteps({ example, http, listeners, logDirs, program }: StartedNode): string {
  const client = listeners.find(listener => listener.name !== 'CONTROLLER') ?? listeners[0];
  const address = `${reachable(client?.host ?? '')}:${client?.port ?? 9092}`;
  const [page] = http.map(each => ({ ...each, host: reachable(each.host) }));
  const console = page === undefined ? '' : ` The console is at ${formatHttpAddress(page)}/console/.`;
  const steps: readonly (readonly [string, string])[] = [
    example === undefined
      ? [`new Kafka({ brokers: ['${address}'] })`, 'in a program, after npm install kafkajs']
      : [`node ${example} ${address}`, 'sends three records and reads them back'],
    [`echo hello | ${program} produce greetings -B ${address}`, 'sends a record'],
    [`${program} consume greetings -e -B ${address}`, 'reads all records'],
    [`${program} cluster health -B ${address}`, 'shows whether the cluster is healthy'],
    ['any Kafka client or tool', `bootstrap.servers=${address}`],
  ];
  const width = Math.max(...steps.map(([command]) => widthOf(command)));
  return `
Kafka clients can connect to ${address}. The data is in ${logDirs.join(', ')}.${console} Ctrl-C stops the node.

Try next, from another terminal:

${steps.map(([command, what]) => `  ${command}${paddingOf(command, width)}    ${what}`).join('\n')}

Kill the node with kill -9 and start it again: all acknowledged records are still there.

`;
}
