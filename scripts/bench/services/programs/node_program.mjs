/* What the programs for Node's clients share. `../program.ts` describes their arguments and lines. */
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { createInterface } from 'node:readline';

export const [role, bootstrap, topic, group, settingsFile] = process.argv.slice(2);

/** Loads a client from the folder in which it is installed. */
export const load = name => createRequire(`${process.env.CLIENT_FOLDER}/`)(name);
export const settingsText = () =>
  settingsFile === undefined ? undefined : readFileSync(settingsFile, 'utf8');
export const say = (event, text) => console.log(event, String(text).replaceAll('\n', ' '));

export async function sendEachLine(send) {
  for await (const line of createInterface({ input: process.stdin })) {
    const [partition, value] = line.split(' ');
    send(Number(partition), value).then(
      () => say('acknowledged', value),
      error => say('failed', `${value} ${error.message}`),
    );
  }
}
