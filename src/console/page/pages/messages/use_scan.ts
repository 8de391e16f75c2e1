import { useEffect, useRef, useState } from 'preact/hooks';
import type { MessageQuery, Messages, TailEvent } from '../../../api/messages.ts';
import { apiUrl, problemOf, send } from '../../state/api_client.ts';
import type { Search } from './message_form.ts';
import { readEvents } from './read_events.ts';
import { afterStep, afterTailEvent, isOver, NOTHING, type ScanState } from './scan_state.ts';

/** Maximum number of records in an answer of the node. */
const MAX_STEP = 500;

export interface Scanner extends ScanState {
  /**
   * Starts a new search, which continues in steps until it has found enough records or read all. `keepsShown`: the old
   * records stay until the new ones are there.
   */
  search(search: Search, options?: { readonly keepsShown?: boolean }): void;
  /** Continues the search after the shown records. */
  more(): void;
  /** Shows new records until it is stopped. */
  follow(query: MessageQuery): void;
  stop(): void;
}

/** Reads the records of a topic. A new search stops the previous one. */
export function useScan(topic: string): Scanner {
  const [state, setState] = useState<ScanState>(NOTHING);
  const running = useRef<AbortController | undefined>(undefined);
  const asked = useRef<Search>({ query: {}, aim: { wanted: 0, keepsLast: false } });
  const path = `topics/${encodeURIComponent(topic)}`;

  const stop = () => {
    running.current?.abort();
    running.current = undefined;
    setState(before => ({ ...before, state: 'idle' }));
  };
  useEffect(() => stop, [topic]);

  const begin = (kept: ScanState) => {
    running.current?.abort();
    const controller = new AbortController();
    running.current = controller;
    setState({ ...kept, state: 'scanning', problem: undefined });
    return controller;
  };
  const end = (controller: AbortController, problem: string | undefined) => {
    if (running.current !== controller) return;
    running.current = undefined;
    setState(before => ({ ...before, state: 'idle', problem }));
  };

  const scanFrom = async ({ query, aim }: Search, kept: ScanState, shown = kept) => {
    const controller = begin(shown);
    let found = kept;
    try {
      do {
        const limit = aim.keepsLast ? MAX_STEP : Math.min(MAX_STEP, aim.wanted - found.messages.length);
        const cursor = found.scan?.cursor ?? undefined;
        const body = { ...query, limit, ...(cursor !== undefined && { cursor }) };
        const step = await send<Messages>('POST', `${path}/messages`, body, controller.signal);
        if (running.current !== controller) return;
        found = afterStep(found, step, aim);
        if (shown === kept || isOver(found, aim)) setState({ ...found, state: 'scanning' });
      } while (!isOver(found, aim));
      end(controller, found.scan?.problem ?? undefined);
    } catch (error) {
      if (!controller.signal.aborted) end(controller, problemOf(error));
    }
  };

  const follow = async (query: MessageQuery) => {
    const controller = begin(NOTHING);
    const { limit: _, cursor: __, ...body } = query;
    try {
      const options = {
        method: 'POST',
        headers: { 'content-type': 'application/json' },
        body: JSON.stringify({ ...body, from: 'end' }),
        signal: controller.signal,
      };
      const events = await readEvents(apiUrl(`${path}/tail`), options);
      if (running.current !== controller) return;
      // The node sends the records that are produced after its answer.
      setState({ ...NOTHING, state: 'live' });
      let reason: string | undefined;
      for await (const { event, data } of events) {
        if (running.current !== controller) return;
        const next = { event, data: JSON.parse(data) } as TailEvent;
        reason = next.event === 'problem' ? next.data.error : undefined;
        setState(before => afterTailEvent(before, next));
      }
      end(controller, reason ?? 'The node ended the live view. Start it again.');
    } catch (error) {
      if (!controller.signal.aborted) end(controller, problemOf(error));
    }
  };

  return {
    ...state,
    search: (search, { keepsShown = false } = {}) => {
      asked.current = search;
      void scanFrom(search, NOTHING, keepsShown ? state : NOTHING);
    },
    more: () => {
      const { query, aim } = asked.current;
      void scanFrom({ query, aim: { ...aim, wanted: state.messages.length + aim.wanted } }, state);
    },
    follow: query => void follow(query),
    stop,
  };
}
