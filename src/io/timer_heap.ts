/** An entry of a {@link TimerHeap}. */
export interface Scheduled {
  readonly atMs: number;
  /** Orders entries of the same time. */
  readonly sequence: number;
  /** The index in the heap, or {@link NOWHERE}. Only the heap changes it. */
  index: number;
}

/** The index of an entry that is in no heap. */
export const NOWHERE = -1;

/** A binary heap of timers, the earliest first. Each knows its index, so that it leaves at once when it is cancelled. */
export class TimerHeap<Entry extends Scheduled> {
  readonly #entries: Entry[] = [];

  get size(): number {
    return this.#entries.length;
  }

  get first(): Entry | undefined {
    return this.#entries[0];
  }

  add(entry: Entry): void {
    this.#siftUp(entry, this.#entries.push(entry) - 1);
  }

  /** Does nothing if the entry is not in the heap. */
  remove(entry: Entry): void {
    const { index } = entry;
    if (index === NOWHERE) return;
    entry.index = NOWHERE;
    const last = this.#entries.pop()!;
    if (last === entry) return;
    if (index > 0 && precedes(last, this.#entries[(index - 1) >> 1]!)) this.#siftUp(last, index);
    else this.#siftDown(last, index);
  }

  #siftUp(entry: Entry, from: number): void {
    let index = from;
    while (index > 0) {
      const parentIndex = (index - 1) >> 1;
      const parent = this.#entries[parentIndex]!;
      if (!precedes(entry, parent)) break;
      this.#put(parent, index);
      index = parentIndex;
    }
    this.#put(entry, index);
  }

  #siftDown(entry: Entry, from: number): void {
    const entries = this.#entries;
    let index = from;
    for (let child = 2 * index + 1; child < entries.length; child = 2 * index + 1) {
      if (child + 1 < entries.length && precedes(entries[child + 1]!, entries[child]!)) child++;
      if (!precedes(entries[child]!, entry)) break;
      this.#put(entries[child]!, index);
      index = child;
    }
    this.#put(entry, index);
  }

  #put(entry: Entry, index: number): void {
    this.#entries[index] = entry;
    entry.index = index;
  }
}

function precedes(left: Scheduled, right: Scheduled): boolean {
  return left.atMs < right.atMs || (left.atMs === right.atMs && left.sequence < right.sequence);
}
