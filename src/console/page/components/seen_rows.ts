import { useLayoutEffect, useMemo, useState } from 'preact/hooks';
import { RowHeights } from './row_heights.ts';

/** Rows that are rendered beyond the visible ones. */
const OVERSCAN = 12;
/** Tables with fewer rows render all of them. */
const WHOLE_BELOW = 120;

interface SeenOptions {
  readonly count: number;
  /** Changes with the width of the table and its columns, on which the heights of rows depend. */
  readonly shape: string;
  readonly onSeen: ((first: number, end: number) => void) | undefined;
}

interface SeenRows {
  /** The rows to render. */
  readonly first: number;
  readonly end: number;
  /** The heights of the rows before and after these. */
  readonly before: number;
  readonly after: number;
  /** Scrolls to a row that may not be rendered yet. */
  scrollTo(row: number): void;
}

/** Tracks which rows of a table are near the visible ones. */
export function useSeenRows(
  body: { readonly current: HTMLTableSectionElement | null },
  { count, onSeen, shape }: SeenOptions,
): SeenRows {
  const isWhole = count < WHOLE_BELOW;
  const heights = useMemo(() => new RowHeights(), [shape]);
  const [, setEstimate] = useState({});
  const [range, setRange] = useState({ first: 0, end: Math.min(count, WHOLE_BELOW) });
  const first = isWhole ? 0 : Math.min(range.first, count);
  const end = isWhole ? count : Math.min(range.end, count);

  useLayoutEffect(() => {
    if (isWhole) return;
    const rows = [...body.current!.querySelectorAll<HTMLElement>('[data-row]')];
    const isNews = heights.measured(
      first,
      rows.map(row => row.getBoundingClientRect().height),
    );
    if (isNews) setEstimate({});
  });
  useLayoutEffect(() => {
    if (isWhole) {
      onSeen?.(0, count);
      return;
    }
    const element = body.current!;
    const scroller = scrollerOf(element);
    const look = () => {
      const view = scroller.getBoundingClientRect();
      const top = view.top - element.getBoundingClientRect().top;
      const firstSeen = heights.rowAt(top, count);
      const endSeen = heights.rowAt(top + view.height, count) + 1;
      const from = Math.max(0, firstSeen - OVERSCAN);
      const to = Math.min(count, endSeen + OVERSCAN);
      // Rows are rendered in steps, so that not every scroll event renders again.
      setRange(known => {
        const isNear =
          known.first <= firstSeen &&
          known.end >= endSeen &&
          known.end <= count &&
          Math.abs(known.first - from) < OVERSCAN / 2 &&
          Math.abs(known.end - to) < OVERSCAN / 2;
        return isNear ? known : { first: from, end: to };
      });
      onSeen?.(from, to);
    };
    look();
    scroller.addEventListener('scroll', look, { passive: true });
    const observer = new ResizeObserver(look);
    observer.observe(scroller);
    return () => {
      scroller.removeEventListener('scroll', look);
      observer.disconnect();
    };
  }, [count, isWhole, heights, onSeen]);

  return {
    first,
    end,
    before: first === 0 ? 0 : heights.topOf(first),
    after: end === count ? 0 : heights.topOf(count) - heights.topOf(end),
    scrollTo(row) {
      const scroller = scrollerOf(body.current!);
      const view = scroller.getBoundingClientRect();
      const top = body.current!.getBoundingClientRect().top - view.top + heights.topOf(row);
      scroller.scrollTop += top - view.height / 2;
    },
  };
}

function scrollerOf(element: HTMLElement): HTMLElement {
  return element.closest<HTMLElement>('.dialog-body, .scroller, .main') ?? document.documentElement;
}
