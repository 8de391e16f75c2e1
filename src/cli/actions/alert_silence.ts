import os from 'node:os';
import type { Silence } from '../../console/api/alerts.ts';
import { type Failure, failed } from '../../model/failure.ts';
import type { CommandContext } from '../command_context.ts';
import { askNode, askNodes, type HttpNode, type HttpOptions, httpNodes } from '../connection/alert_api.ts';
import { Misuse } from '../exit_codes.ts';
import { parseLength } from '../input/parse.ts';
import { table } from '../output/blocks.ts';
import type { Action } from '../run_action.ts';

interface Options extends HttpOptions {
  readonly match: readonly string[];
  readonly for?: string;
  readonly comment?: string;
  readonly by?: string;
  readonly remove?: string;
}

type Matcher = Silence['matchers'][number];

export const alertSilence: Action<[], Options> = async (context, _args, options) => {
  const { match, remove } = options;
  const nodes = await httpNodes(context, options);
  if (failed(nodes)) return nodes;
  if (remove !== undefined) {
    if (match.length > 0) return new Misuse('Use either --match or --remove');
    const removed = await firstToAccept(nodes, node =>
      askNode<undefined>(node, `/api/v1/silences/${encodeURIComponent(remove)}`, { method: 'DELETE' }),
    );
    if (failed(removed)) return removed;
    await show(context, []);
    return undefined;
  }
  if (match.length === 0) {
    if (options.for !== undefined || options.comment !== undefined)
      return new Misuse('--match is missing: it selects the alerts, as in --match alertname=BrokerDown');
    const answers = await askNodes<{ silences: Silence[] }>(context, nodes, '/api/v1/silences');
    if (failed(answers)) return answers;
    const all = new Map(answers.flatMap(({ silences }) => silences).map(silence => [silence.id, silence]));
    await show(context, [...all.values()]);
    return undefined;
  }
  const body = parseSilence(options);
  if (failed(body)) return body;
  const silence = await firstToAccept(nodes, node =>
    askNode<Silence>(node, '/api/v1/silences', { method: 'POST', body }),
  );
  if (failed(silence)) return silence;
  await show(context, [silence]);
  return undefined;
};

/** Sends the change to the nodes until one accepts it. The nodes share their silences. */
async function firstToAccept<T>(
  nodes: readonly HttpNode[],
  ask: (node: HttpNode) => Promise<T | Failure>,
): Promise<T | Failure> {
  let last: T | Failure | undefined;
  for (const node of nodes) {
    last = await ask(node);
    if (!failed(last)) return last;
  }
  return last as Failure;
}

function parseSilence({ by, comment, for: duration, match }: Options): object | Misuse {
  if (duration === undefined || comment === undefined)
    return new Misuse('A silence needs a duration (--for 2h) and a reason (--comment)');
  const lengthMs = parseLength(duration, '--for');
  if (failed(lengthMs)) return lengthMs;
  const matchers: Matcher[] = [];
  for (const text of match) {
    const parts = /^([A-Za-z_][\w]*)(=~|!~|!=|=)(.*)$/.exec(text);
    if (parts === null)
      return new Misuse(`--match is "${text}": write it as alertname=BrokerDown or topic=~"orders.*"`);
    const [, name, operator, value] = parts as unknown as [string, string, string, string];
    matchers.push({ name, value, isRegex: operator.endsWith('~'), isEqual: !operator.startsWith('!') });
  }
  const endsAt = new Date(Date.now() + lengthMs).toISOString();
  return { matchers, endsAt, comment, createdBy: by ?? os.userInfo().username };
}

async function show({ output }: CommandContext, silences: readonly Silence[]): Promise<void> {
  const block = table(
    [
      { header: 'ID', value: row => row.id },
      { header: 'WHICH', value: row => row.matchers.map(matcherText).join(' ') },
      { header: 'UNTIL', value: row => row.endsAt },
      { header: 'BY', value: row => row.createdBy },
      { header: 'COMMENT', value: row => row.comment },
    ],
    silences,
    { empty: 'There are no silences.' },
  );
  await output.show(silences, block);
}

function matcherText({ isEqual, isRegex, name, value }: Matcher): string {
  return `${name}${isEqual ? (isRegex ? '=~' : '=') : isRegex ? '!~' : '!='}${value}`;
}
