import { CURVE } from './loads.ts';
import { isSaturated, medianOf, type Results } from './results.ts';

const AREA = { left: 60, right: 600, top: 60, bottom: 300 };
const STYLES = [
  'stroke="#0969da"',
  'stroke="#bc4c00" stroke-dasharray="7 4"',
  'stroke="#57606a" stroke-dasharray="2 3"',
];
const TITLE = 'p99 latency in ms: 1 KB records, 6 partitions, one node, Java producer';
const TICKS_MS = [0.1, 1, 10, 100, 1000, 10_000, 100_000].flatMap(power => [power, 2 * power, 5 * power]);

/** Maps the range of `ticks` to pixels, logarithmically. */
function scale(ticks: readonly number[], from: number, to: number): (value: number) => number {
  const least = ticks[0]!;
  return value =>
    Math.round(from + ((to - from) * Math.log(value / least)) / Math.log(ticks.at(-1)! / least));
}

const label = (x: number, y: number, anchor: string, text: string | number): string =>
  `<text x="${x}" y="${y}" text-anchor="${anchor}">${text.toLocaleString('en')}</text>`;

/** An SVG image of p99 against load, without saturated loads; undefined if no point remains. */
export function plotOf({ rows }: Results, engines: readonly string[]): string | undefined {
  const curves = engines.map(engine =>
    CURVE.flatMap(({ id, perSecond }) => {
      const ms = medianOf(rows[id]?.[engine], 'p99Ms');
      return ms === undefined || isSaturated(engines.map(each => rows[id]![each])) ? [] : [{ perSecond, ms }];
    }),
  );
  const all = curves.flat().map(({ ms }) => ms);
  if (all.length === 0) return undefined;
  const ticks = TICKS_MS.slice(
    TICKS_MS.findLastIndex(ms => ms <= Math.min(...all)),
    TICKS_MS.findIndex(ms => ms > Math.max(...all)) + 1,
  );
  const { left, right, top, bottom } = AREA;
  const rates = CURVE.map(({ perSecond }) => perSecond);
  const x = scale(rates, left, right);
  const y = scale(ticks, bottom, top);
  return [
    '<svg xmlns="http://www.w3.org/2000/svg" width="640" height="350" viewBox="0 0 640 350" font-family="sans-serif" font-size="13">',
    `<title>${TITLE}</title>`,
    '<rect width="640" height="350" fill="white"/>',
    label(left, 20, 'start', TITLE),
    ...ticks.flatMap(ms => [
      `<path d="M${left} ${y(ms)}H${right}" stroke="#d0d7de"/>`,
      label(left - 10, y(ms) + 4, 'end', ms),
    ]),
    ...rates.map(rate => label(x(rate), bottom + 20, 'middle', rate)),
    label((left + right) / 2, bottom + 40, 'middle', 'records per second (both axes are logarithmic)'),
    ...curves.flatMap((points, index) => [
      `<g ${STYLES[index]} stroke-width="2" fill="none">`,
      `<path d="M${left + 140 * index} 40h30"/>`,
      `<polyline points="${points.map(({ perSecond, ms }) => `${x(perSecond)},${y(ms)}`).join(' ')}"/>`,
      ...points.map(
        ({ perSecond, ms }) => `<circle cx="${x(perSecond)}" cy="${y(ms)}" r="3" stroke-dasharray="none"/>`,
      ),
      '</g>',
      label(left + 140 * index + 36, 44, 'start', engines[index]!),
    ]),
    '</svg>\n',
  ].join('\n');
}
