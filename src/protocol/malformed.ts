/**
 * Thrown if bytes can't be decoded. The caller in this module, or the module that reads the bytes, turns it into a Failure.
 */
export class Malformed extends Error {
  override readonly name = 'Malformed';
}
