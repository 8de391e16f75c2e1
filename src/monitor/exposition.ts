import { type Labels, type MetricFamily, sampleName } from './metric.ts';

/** The two forms in which Prometheus reads metrics. */
type ExpositionFormat = 'prometheus' | 'openmetrics';

export const CONTENT_TYPES: Readonly<Record<ExpositionFormat, string>> = {
  prometheus: 'text/plain; version=0.0.4; charset=utf-8',
  openmetrics: 'application/openmetrics-text; version=1.0.0; charset=utf-8',
};

/** Samples in one piece of text, which takes about a millisecond to write. */
const SAMPLES_A_PIECE = 1000;

/** The format that the `Accept` header of a request prefers. */
export function chooseFormat(accept: string | undefined): ExpositionFormat {
  const wants = (accept ?? '').split(',').map(part => {
    const [type, ...parameters] = part.split(';').map(each => each.trim());
    const quality = parameters.find(each => each.startsWith('q='));
    return { type: type!.toLowerCase(), quality: quality === undefined ? 1 : Number(quality.slice(2)) || 0 };
  });
  const openMetrics = wants.find(({ type }) => type === 'application/openmetrics-text')?.quality ?? 0;
  const plain = Math.max(
    0,
    ...wants.filter(({ type }) => type === 'text/plain' || type === '*/*').map(({ quality }) => quality),
  );
  return openMetrics > 0 && openMetrics >= plain ? 'openmetrics' : 'prometheus';
}

interface ExpositionOptions {
  readonly format: ExpositionFormat;
  /** Labels that are added to every sample. A sample's own label wins over one of the same name. */
  readonly staticLabels: Labels;
}

/** Writes families as text, in pieces: the caller can serve others between them. */
export function* expose(
  families: Iterable<MetricFamily>,
  { format, staticLabels }: ExpositionOptions,
): Generator<string> {
  const always = labelText(staticLabels);
  const staticNames = Object.keys(staticLabels);
  let text = '';
  let samples = 0;
  for (const family of families) {
    let head = `${headOf(family, format)}`;
    for (const sample of family.samples) {
      // Prometheus rejects a whole scrape if one sample has a label twice.
      const isTwice = staticNames.some(name => name in sample.labels);
      const own = labelText(isTwice ? { ...staticLabels, ...sample.labels } : sample.labels);
      const others = isTwice ? '' : always;
      const separator = own === '' || others === '' ? '' : ',';
      const labels = own === '' && others === '' ? '' : `{${own}${separator}${others}}`;
      text += `${head}${sampleName(family, sample)}${labels} ${numberText(sample.value)}\n`;
      head = '';
      samples++;
      if (samples < SAMPLES_A_PIECE) continue;
      yield text;
      text = '';
      samples = 0;
    }
  }
  if (format === 'openmetrics') text += '# EOF\n';
  if (text !== '') yield text;
}

function headOf({ name, type, help }: MetricFamily, format: ExpositionFormat): string {
  // In the older format the name of a counter's family includes the suffix.
  const named = type === 'counter' && format === 'prometheus' ? `${name}_total` : name;
  return `# HELP ${named} ${help.replaceAll('\\', '\\\\').replaceAll('\n', '\\n')}\n# TYPE ${named} ${type}\n`;
}

function labelText(labels: Labels): string {
  let text = '';
  for (const name in labels) {
    const value = labels[name]!;
    text += `${text === '' ? '' : ','}${name}="${/[\\"\n]/.test(value) ? escaped(value) : value}"`;
  }
  return text;
}

function escaped(value: string): string {
  return value.replaceAll('\\', '\\\\').replaceAll('"', '\\"').replaceAll('\n', '\\n');
}

function numberText(value: number | bigint): string {
  if (value === Number.POSITIVE_INFINITY) return '+Inf';
  return value === Number.NEGATIVE_INFINITY ? '-Inf' : String(value);
}
