/** The characters ‘’‚‛“”„‟«». The build does not escape patterns, and a bundle beyond ASCII takes twice the memory. */
const TYPOGRAPHIC = /[\u2018-\u201f\u00ab\u00bb]/;
const QUOTED = /"(?:[^"\\]|\\.)*"/g;

/** Completes the sentence "it …" for a text that can't be read because a word processor replaced its quotes. */
export function typographicQuotesIn(text: string): string | undefined {
  const found = TYPOGRAPHIC.exec(text.replaceAll(QUOTED, ''))?.[0];
  return found === undefined
    ? undefined
    : `has the quote ${found}, which word processors write in place of ": replace it`;
}
