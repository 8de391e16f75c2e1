import { EventParser, type StreamEvent } from '../../format/event_parser.ts';
import { ApiFailure } from '../../state/api_client.ts';

/**
 * Reads server-sent events of a request with a body, which EventSource does not support. Resolves when the node has
 * answered. @throws {ApiFailure} if the answer is an error
 */
export async function readEvents(url: string, options: RequestInit): Promise<AsyncGenerator<StreamEvent>> {
  const response = await fetch(url, options);
  if (!response.ok || response.body === null) {
    const text = await response.text();
    throw new ApiFailure(response.status, errorIn(text) ?? `The node answered ${response.status}.`);
  }
  return eventsOf(response.body);
}

async function* eventsOf(body: NonNullable<Response['body']>): AsyncGenerator<StreamEvent> {
  const reader = body.pipeThrough(new TextDecoderStream()).getReader();
  const parser = new EventParser();
  for (;;) {
    const { done, value } = await reader.read();
    if (done) return;
    yield* parser.take(value);
  }
}

function errorIn(text: string): string | undefined {
  try {
    return (JSON.parse(text) as { error?: string }).error;
  } catch {
    return undefined;
  }
}
