import { useEffect, useState } from 'preact/hooks';
import { problemOf, send } from './api_client.ts';
import { useSettled } from './paged_list.ts';

interface Preview<T> {
  /** Undefined until the answer to the current request is there. */
  readonly preview: T | undefined;
  readonly problem: string | undefined;
}

/** Asks what a request would change, whenever the request is another one. Without a request it does nothing. */
export function usePreview<T>(path: string, request: object | undefined): Preview<T> {
  const [answer, setAnswer] = useState<{ readonly of: string } & Partial<Preview<T>>>({ of: '' });
  const wanted = JSON.stringify(request) as string | undefined;
  const settled = useSettled(wanted);
  useEffect(() => {
    if (settled === undefined) return;
    const controller = new AbortController();
    void send<T>('POST', path, JSON.parse(settled), controller.signal).then(
      preview => setAnswer({ of: settled, preview }),
      error => {
        if (!controller.signal.aborted) setAnswer({ of: settled, problem: problemOf(error) });
      },
    );
    return () => controller.abort();
  }, [path, settled]);
  const isCurrent = wanted !== undefined && answer.of === wanted;
  return { preview: isCurrent ? answer.preview : undefined, problem: isCurrent ? answer.problem : undefined };
}
