import { FileTimes } from './file_times.js';
import { Progress } from './progress.js';
import { sourceOf } from './source_of.js';

/**
 * Prints a line for each failed or skipped test, and ends with `N passed, N failed, N skipped`. It is written in
 * JavaScript because Node loads a reporter before any loader for TypeScript.
 * @param {AsyncIterable<import('node:test/reporters').TestEvent>} source
 */
export default async function* report(source) {
  let passed = 0;
  let failed = 0;
  let skipped = 0;
  const progress = new Progress(process.env['ODRADEK_TEST_JOBS']);
  const times = new FileTimes();
  for await (const event of source) {
    progress.note(event);
    times.note(event);
    if (event.type === 'test:stderr' || event.type === 'test:stdout') {
      yield progress.eraser + event.data.message;
      continue;
    }
    if (event.type !== 'test:pass' && event.type !== 'test:fail') continue;
    const { name, file, skip, details } = event.data;
    if (event.type === 'test:fail') {
      const { error } = details;
      // Tests that only contain a failed one are not counted again. A file that fails by itself is one failure.
      if (error.failureType === 'subtestsFailed') continue;
      failed++;
      const cause = error.cause ?? error;
      const text = error.signal ? `its process was ended by ${error.signal}` : (cause.stack ?? String(cause));
      yield `${progress.eraser}FAILED ${sourceOf(name)} (${sourceOf(file ?? '')})\n${indent(text)}\n`;
    } else if (skip !== undefined && skip !== false) {
      skipped++;
      yield `${progress.eraser}skipped ${name}: ${String(skip)}\n`;
    } else if (details.type !== 'suite') {
      passed++;
    }
  }
  progress.end();
  times.write(process.env['ODRADEK_TEST_TIMES']);
  yield `${progress.eraser}${times.slowest}${passed} passed, ${failed} failed, ${skipped} skipped\n`;
}

/** @param {string} text */
function indent(text) {
  return text
    .split('\n')
    .map(line => `    ${line}`)
    .join('\n');
}
