/** Decodes base64 in either alphabet, with or without padding. @returns undefined where Node would drop characters */
export function fromBase64(text: string): Buffer | undefined {
  const [, digits, padding] = /^([\w+/-]*)(={0,2})$/.exec(text) ?? [];
  if (digits === undefined || digits.length % 4 === 1) return undefined;
  return padding === '' || text.length % 4 === 0 ? Buffer.from(digits, 'base64') : undefined;
}
