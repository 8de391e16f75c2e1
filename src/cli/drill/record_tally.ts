export interface Tally {
  readonly lost: number;
  readonly duplicated: number;
}

/** Compares the numbers of the records that a consumer got with those that were acknowledged. */
export function tallyRecords(acknowledged: readonly number[], read: readonly number[]): Tally {
  const distinct = new Set(read);
  return {
    lost: acknowledged.filter(number => !distinct.has(number)).length,
    duplicated: read.length - distinct.size,
  };
}
