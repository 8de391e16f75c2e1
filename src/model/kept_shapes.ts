const kept: object[] = [];

/**
 * Keeps an object of a class whose other objects all live for one request only. Once none is left, a full garbage
 * collection removes their shape, and V8 discards all compiled code that refers to it. A node would compile half of its
 * code again after each pause of a minute.
 */
export function keepShape(specimen: object): void {
  kept.push(specimen);
}
