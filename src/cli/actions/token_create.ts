import { createToken } from '../../client/admin/tokens.ts';
import { failed } from '../../model/failure.ts';
import { parsePrincipal } from '../input/acl_words.ts';
import { parseLength } from '../input/parse.ts';
import { facts } from '../output/blocks.ts';
import { formatTime } from '../output/units.ts';
import type { Action } from '../run_action.ts';

interface Options {
  readonly owner?: string;
  readonly renewer: readonly string[];
  readonly maxLife?: string;
}

const LONGEST = -1;

export const tokenCreate: Action<[], Options> = async (context, _args, { maxLife, owner, renewer }) => {
  const maxLifetimeMs = maxLife === undefined ? LONGEST : parseLength(maxLife, '--max-life');
  if (failed(maxLifetimeMs)) return maxLifetimeMs;
  const client = await context.connect();
  if (failed(client)) return client;
  const token = await createToken(client, {
    owner: owner === undefined ? undefined : parsePrincipal(owner),
    renewers: renewer.map(parsePrincipal),
    maxLifetimeMs,
  });
  if (failed(token)) return token;
  const password = token.hmac.toString('base64');
  const [expires, renewableUntil] = [formatTime(token.expiryMs), formatTime(token.maxMs)];
  await context.output.show(
    { tokenId: token.tokenId, password, owner: token.owner, expires, renewableUntil },
    facts([
      ['User name', token.tokenId],
      ['Password', password],
      ['Owner', token.owner],
      ['Expires', expires],
      ['Renewable until', renewableUntil],
    ]),
  );
  return undefined;
};
