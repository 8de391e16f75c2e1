import type { LogFields } from '../model/ports.ts';
import { printableLines } from '../model/printable.ts';

/** Makes a line of the log: a JSON object with the fields, in which errors are objects, too. */
export function logLine(level: string, fields: LogFields, message: string): string {
  const line = { level, time: new Date().toISOString(), ...fields, message };
  try {
    return `${printableLines(JSON.stringify(line, asJson))}\n`;
  } catch {
    return `${printableLines(JSON.stringify(line, withoutCircles()))}\n`;
  }
}

/** Replaces what JSON does not have. A bigint becomes a number, or a string if a number would round it. */
function asJson(_key: string, value: unknown): unknown {
  if (typeof value === 'bigint') return Number.isSafeInteger(Number(value)) ? Number(value) : String(value);
  return value instanceof Error ? describeError(value) : value;
}

/** As {@link asJson}, for objects that contain themselves. */
function withoutCircles(): (this: unknown, key: string, value: unknown) => unknown {
  const around: unknown[] = [];
  return function (key, value) {
    // `this` is the object that has the value.
    while (around.length > 0 && around.at(-1) !== this) around.pop();
    const printed = asJson(key, value);
    if (typeof printed !== 'object' || printed === null) return printed;
    if (around.includes(printed)) return '[Circular]';
    around.push(printed);
    return printed;
  };
}

function describeError(error: Error): object {
  const causes: Error[] = [];
  for (let cause: unknown = error; cause instanceof Error && !causes.includes(cause); cause = cause.cause)
    causes.push(cause);
  const { cause: _, ...own } = error;
  return {
    ...own,
    type: error.constructor.name,
    message: causes.map(({ message }) => message).join(': '),
    stack: causes.map(({ stack }) => stack).join('\ncaused by: '),
    ...(error instanceof AggregateError && { errors: error.errors }),
  };
}
