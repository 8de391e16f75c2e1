import { useCallback, useEffect, useRef, useState } from 'preact/hooks';
import { ApiFailure, get, problemOf, type Query, send } from './api_client.ts';
import { type EventKind, liveStream } from './live.ts';

export interface Resource<T> {
  /** The last answer. It stays during the next request, and if that fails. */
  readonly data: T | undefined;
  /** The error of the last request. */
  readonly problem: string | undefined;
  /** The HTTP status of the error. */
  readonly status: number | undefined;
  reload(): void;
}

interface ResourceOptions {
  readonly query?: Query;
  /** Sent with POST instead of the query, if it does not fit in a URL. */
  readonly body?: unknown;
  /** Repeats the request after this time while the page is visible. */
  readonly everyMs?: number;
  /** Repeats the request after these events. Simultaneous ones cause one request. */
  readonly on?: readonly EventKind[];
}

const TOGETHER_MS = 80;

interface Answer<T> {
  readonly url: string;
  readonly data: T | undefined;
  readonly problem: string | undefined;
  readonly status: number | undefined;
}

/** Loads an API path and keeps the answer up to date. Without a path it does nothing. */
export function useResource<T>(path: string | undefined, options: ResourceOptions = {}): Resource<T> {
  const { body, query, everyMs, on } = options;
  const url = path === undefined ? '' : `${path}?${JSON.stringify(body ?? query ?? {})}`;
  const [answer, setAnswer] = useState<Answer<T>>({
    url,
    data: undefined,
    problem: undefined,
    status: undefined,
  });
  const asking = useRef<AbortController | undefined>(undefined);

  const load = useCallback(async () => {
    if (path === undefined) return;
    asking.current?.abort();
    const controller = new AbortController();
    asking.current = controller;
    try {
      const data =
        body === undefined
          ? await get<T>(path, query, controller.signal)
          : await send<T>('POST', path, body, controller.signal);
      if (asking.current === controller) setAnswer({ url, data, problem: undefined, status: undefined });
    } catch (error) {
      if (asking.current !== controller || controller.signal.aborted) return;
      const status = error instanceof ApiFailure ? error.status : undefined;
      setAnswer(before => ({
        url,
        data: before.url === url && status !== 404 ? before.data : undefined,
        problem: problemOf(error),
        status,
      }));
    }
  }, [url]);

  useEffect(() => {
    void load();
    return () => {
      asking.current?.abort();
      asking.current = undefined;
    };
  }, [load]);
  useEffect(() => repeat(load, everyMs), [load, everyMs]);
  useEffect(() => after(on, load), [load, on?.join()]);

  const isCurrent = answer.url === url;
  return {
    data: isCurrent ? answer.data : undefined,
    problem: isCurrent ? answer.problem : undefined,
    status: isCurrent ? answer.status : undefined,
    reload: () => void load(),
  };
}

/** Repeats a call while the page is visible. */
export function repeat(call: () => unknown, everyMs: number | undefined): () => void {
  if (everyMs === undefined) return () => {};
  const timer = setInterval(() => {
    if (!document.hidden) call();
  }, everyMs);
  const onSeen = () => {
    if (!document.hidden) call();
  };
  document.addEventListener('visibilitychange', onSeen);
  return () => {
    clearInterval(timer);
    document.removeEventListener('visibilitychange', onSeen);
  };
}

/** Calls a function after certain events and after a reconnection. */
export function after(kinds: readonly EventKind[] | undefined, call: () => unknown): () => void {
  if (kinds === undefined) return () => {};
  let timer: ReturnType<typeof setTimeout> | undefined;
  const stop = liveStream.listen(({ event }) => {
    if (event !== 'snapshot' && !kinds.includes(event)) return;
    timer ??= setTimeout(() => {
      timer = undefined;
      call();
    }, TOGETHER_MS);
  });
  return () => {
    stop();
    clearTimeout(timer);
  };
}
