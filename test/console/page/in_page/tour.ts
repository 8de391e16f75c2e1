/*
 * Runs in the browser, as a script in the console's page: it goes wherever links, tabs, buttons and rows lead, and looks
 * for text that cannot be read. So it finds new pages and dialogs by itself.
 */

/** Text that may be shortened: it is long by nature, and a dialog has all of it. */
const MAY_BE_SHORTENED = '.hidden-text, .payload, .payload-box, option, textarea, svg';
const OPENERS = '[role=tab], [role=grid] tbody tr:first-child, .main :not(th) > button:enabled';
const MAX_WAIT_MS = 10_000;

interface TourOptions {
  /** Addresses: `#/topics`. */
  readonly places: readonly string[];
  /** Goes on to other places and dialogs. */
  readonly isCurious: boolean;
}

interface Seen {
  readonly places: readonly string[];
  readonly problems: readonly string[];
}

async function tour({ places: first, isCurious }: TourOptions): Promise<Seen> {
  const places = [...first];
  const known = new Set(places.map(kindOf));
  const problems: string[] = [];
  const read = (sight: string) => {
    problems.push(...unreadable().map(problem => `${sight}: ${problem}`));
  };
  for (const address of places) {
    const kind = kindOf(address);
    await goTo(address);
    read(kind);
    if (!isCurious) continue;
    const found = [...document.querySelectorAll<HTMLAnchorElement>('a[href^="#/"]')].map(({ hash }) => hash);
    for await (const name of openAll(address, found)) read(`${kind}, dialog of ${name}`);
    for (const place of found) {
      if (known.has(kindOf(place))) continue;
      known.add(kindOf(place));
      places.push(place);
    }
  }
  return { places, problems };
}

/** Pages that show the same with other names have the same kind: `topics/…?tab=groups`. */
function kindOf(address: string): string {
  const [, place = '', isOne, query = ''] = /#\/([^/?]*)(\/[^?]*)?(?:\?(.*))?$/.exec(address) ?? [];
  const tab = new URLSearchParams(query).get('tab');
  return `${place === '' ? 'overview' : place}${isOne === undefined ? '' : '/…'}${tab === null ? '' : `?tab=${tab}`}`;
}

async function goTo(address: string): Promise<void> {
  location.hash = address;
  const startedMs = performance.now();
  do await frames();
  while (
    (document.querySelector('h1') === null || document.querySelector('.loading') !== null) &&
    performance.now() - startedMs < MAX_WAIT_MS
  );
}

/** Tables and charts follow the width in the next frame. */
async function frames(): Promise<void> {
  for (let count = 0; count < 2; count++) await new Promise(requestAnimationFrame);
}

/** Clicks on everything. Yields while a dialog is open, and adds the addresses to which the other clicks lead. */
async function* openAll(address: string, found: string[]): AsyncIterable<string> {
  const used = new Set<string>();
  const next = () =>
    [...document.querySelectorAll<HTMLElement>(OPENERS)].find(opener => !used.has(nameOf(opener)));
  for (let opener = next(); opener !== undefined; opener = next()) {
    const name = nameOf(opener);
    used.add(name);
    opener.click();
    await frames();
    const dialog = document.querySelector('dialog');
    if (dialog !== null) {
      yield name;
      dialog.dispatchEvent(new Event('cancel', { cancelable: true }));
      await frames();
    } else if (location.hash !== address) {
      found.push(location.hash);
      await goTo(address);
    }
  }
}

/** Buttons that each row has share a name. */
function nameOf(opener: HTMLElement): string {
  const named = opener.matches('tr') ? opener.closest('table')! : opener;
  return (named.getAttribute('aria-label') ?? opener.textContent!).replace(/\S{40,}/g, '…');
}

/** Finds text that reaches out of the box around it or out of the window, by its rendered width. */
function unreadable(): string[] {
  const problems = new Set<string>();
  const dialog = document.querySelector('dialog');
  const root = dialog ?? document.body;
  for (const element of [document.documentElement, document.querySelector('.main')!]) {
    const { clientWidth, scrollWidth, tagName } = element;
    if (scrollWidth > clientWidth + 1)
      problems.add(`${scrollWidth} px are in a ${tagName} of ${clientWidth} px`);
  }
  const { bottom, left, right, top } = (dialog ?? document.querySelector('.main')!).getBoundingClientRect();
  if (left < 0 || top < 0 || right > innerWidth || bottom > innerHeight) problems.add('it leaves the window');
  const texts = document.createTreeWalker(root, NodeFilter.SHOW_TEXT);
  for (let text = texts.nextNode() as Text | null; text !== null; text = texts.nextNode() as Text | null) {
    const cutter = cutterOf(text);
    if (cutter !== undefined) problems.add(`“${text.data}” is cut by ${cutter.tagName} ${cutter.className}`);
  }
  return [...problems];
}

function cutterOf(text: Text): Element | undefined {
  const around = text.parentElement!;
  if (text.data.trim() === '' || around.closest(MAY_BE_SHORTENED) !== null || !around.checkVisibility())
    return undefined;
  const range = document.createRange();
  range.selectNodeContents(text);
  const { left, right } = range.getBoundingClientRect();
  const outermost = around.closest('dialog') ?? document.body;
  for (let element = around; element !== outermost.parentElement; element = element.parentElement!) {
    const { clipPath, overflowX } = getComputedStyle(element);
    // Only screen readers get this text.
    if (clipPath !== 'none') return undefined;
    if (overflowX === 'visible' && !element.matches('td, th, button, dialog, .badge, .card')) continue;
    const box = element.getBoundingClientRect();
    if (left < box.left - 1 || right > box.right + 1) return element;
  }
  return undefined;
}

Object.assign(globalThis, { tour });
