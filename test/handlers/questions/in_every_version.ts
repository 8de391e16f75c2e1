import { API_TABLE } from '../../../src/node/features/all_features.ts';
import { encodeRequest } from '../../../src/protocol/framing.ts';
import type { Question } from './question.ts';

/** The request in every version that this node serves and that can carry it. */
export function* inEveryVersion({ api, request }: Question): Iterable<Question> {
  const { lowest, highest } = API_TABLE.find(handler => handler.api.key === api.key)!.versions;
  for (let version = lowest; version <= highest; version++) {
    try {
      encodeRequest(api, version, { correlationId: 0, clientId: '' }, request);
    } catch {
      // The version lacks a field of the request.
      continue;
    }
    yield { api, version, request };
  }
}
