const MAX_READS = 16;
const MAX_BYTES = 16 * 1024 ** 2;

/** Reads several items at a time, and yields the results in order. At least two reads run, whatever their size. */
export async function* readAhead<Item, Result>(
  items: Iterable<Item>,
  read: (item: Item) => Promise<Result>,
  sizeOf: (item: Item) => number = () => 0,
): AsyncGenerator<Result> {
  const running: { readonly result: Promise<Result>; readonly sizeBytes: number }[] = [];
  let bytes = 0;
  for (const item of items) {
    const sizeBytes = sizeOf(item);
    while (running.length >= MAX_READS || (running.length > 1 && bytes + sizeBytes > MAX_BYTES)) {
      const first = running.shift()!;
      bytes -= first.sizeBytes;
      yield await first.result;
    }
    running.push({ result: read(item), sizeBytes });
    bytes += sizeBytes;
  }
  while (running.length > 0) yield await running.shift()!.result;
}
