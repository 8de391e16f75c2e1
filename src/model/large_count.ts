/**
 * The first value of a counter that will pass 2³¹, such as one of bytes. V8 takes a field that begins with 0 for a small
 * integer, and compiles all code that uses it again when it stops being one.
 */
export const LARGE_COUNT_START = -0;
