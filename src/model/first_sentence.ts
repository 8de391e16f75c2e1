/** The first sentence of a report. The later ones give advice, which an effect leaves to its cause. */
export function firstSentence(text: string): string {
  return /^.*?\.(?= [A-Z])/s.exec(text)?.[0] ?? text;
}
