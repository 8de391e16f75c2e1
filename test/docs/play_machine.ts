import assert from 'node:assert/strict';
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import path from 'node:path';
import { createInterface } from 'node:readline';
import { until } from '../support/until.ts';
import { patternOf, placeOf, type Step } from './steps_of_document.ts';

/** The folders that each machine of docs/deployment/systemd.md has of its own: everything else is this machine's. */
const OWN_FOLDERS = /(?<![\w./-])\/(etc|opt|srv|usr\/local|var)\//g;
const PATIENCE_MS = 60_000;
const UNIT = 'etc/systemd/system/odradek.service';

interface Printed {
  readonly code: number | null;
  readonly text: string;
}

/**
 * Plays one of the machines of docs/deployment/systemd.md: its folders are in a folder of the test, and its ports are free ones of
 * loopback. Programs that would change this machine are played: systemctl starts and stops the command of the unit.
 */
export class PlayMachine {
  readonly name: string;
  readonly #root: string;
  readonly #package: string;
  readonly #addresses: ReadonlyMap<string, string>;
  #node: ChildProcess | undefined;
  #log = '';
  #hasNewDisk = false;

  /**
   * @param packageFolder the installed program
   * @param addresses what `log1:9092` and so on are here
   */
  constructor(name: string, { root, packageFolder, addresses }: PlayMachineOptions) {
    this.name = name;
    this.#root = path.join(root, name);
    this.#package = packageFolder;
    this.#addresses = addresses;
    const folders = ['etc/systemd/system', 'opt', 'srv', 'usr/local/bin', 'var/backups', 'home/odradek'];
    for (const folder of folders) fs.mkdirSync(path.join(this.#root, folder), { recursive: true });
    // The machines of a test share one processor with the other tests.
    const patience = 'default.api.timeout.ms=60000\nsocket.connection.setup.timeout.ms=30000\n';
    fs.writeFileSync(path.join(this.#root, 'home/odradek/default.properties'), patience);
  }

  /** A text of the document as it is meant here. */
  here(text: string): string {
    let meant = text.replace(OWN_FOLDERS, `${this.#root}/$1/`);
    for (const [shown, actual] of this.#addresses) meant = meant.replaceAll(shown, actual);
    // Where the document listens on all interfaces.
    return meant.replace(/:\/\/:(\d+)/g, (_all, port) => `://${this.address(port)}`);
  }

  address(port: string | number): string {
    const address = this.#addresses.get(`${this.name}:${port}`);
    assert.ok(address !== undefined, `${this.name} has no port ${port}`);
    return address;
  }

  writeFile(file: string, text: string): void {
    fs.writeFileSync(this.here(file), `${this.here(text)}\n`);
  }

  /** Runs commands of the document, each of which has to go well. */
  async run(commands: string): Promise<Printed> {
    const child = spawn('bash', ['-e', '-o', 'pipefail', '-c', `${PLAYED}\n${this.here(commands)}`], {
      cwd: path.join(this.#root, 'home'),
      env: this.#environment,
      stdio: ['ignore', 'pipe', 'pipe', 'pipe', 'pipe'],
    });
    const [, stdout, stderr, asked, answers] = child.stdio as unknown as [
      null,
      NodeJS.ReadableStream,
      NodeJS.ReadableStream,
      NodeJS.ReadableStream,
      NodeJS.WritableStream,
    ];
    let text = '';
    for (const stream of [stdout, stderr]) stream.on('data', data => (text += data));
    createInterface({ input: asked }).on('line', line => {
      void this.#play(line.split(' ')).then(() => answers.write('done\n'));
    });
    const [code] = (await once(child, 'close')) as [number | null];
    return { code, text: text.endsWith('\n') || text === '' ? text : `${text}\n` };
  }

  /** Runs a step of a document, and checks what it prints. */
  async follow({ block, expected }: Step, document: string): Promise<void> {
    const patterns = expected.map(({ text }) => patternOf(this.here(text), { isWhole: true }));
    const isRepeated = block.info.endsWith(' again');
    let last: Printed = { code: 0, text: '' };
    const isAsPromised = async () => {
      last = await this.run(block.text);
      // `cluster health` ends with another code while something is wrong: what it prints counts.
      const hasEndedWell = last.code === 0 || (isRepeated && patterns.length > 0);
      return hasEndedWell && patterns.every(pattern => pattern.test(last.text));
    };
    const what = () =>
      `What line ${block.line} of ${document} promises; it ended with ${last.code} and printed\n${last.text}\n${this.lastLines}\nThat`;
    if (isRepeated) await until(isAsPromised, { timeoutMs: PATIENCE_MS, what });
    else assert.ok(await isAsPromised(), what());
  }

  get #environment(): NodeJS.ProcessEnv {
    return {
      ...process.env,
      PATH: `${path.join(this.#root, 'usr/local/bin')}:${process.env['PATH']}`,
      XDG_CONFIG_HOME: path.join(this.#root, 'home'),
      // The document's machines ask localhost:9092.
      ODRADEK_BOOTSTRAP_SERVERS: this.address(9092),
      ODRADEK_HTTP: `http://${this.address(9080)}`,
    };
  }

  async #play([program, ...words]: readonly string[]): Promise<void> {
    if (program === 'npm') this.#install(words[words.indexOf('--prefix') + 1]!);
    if (program === 'mkfs.ext4') this.#hasNewDisk = true;
    if (program === 'mount') {
      if (this.#hasNewDisk) fs.rmSync(words.at(-1)!, { recursive: true, force: true });
      this.#hasNewDisk = false;
      fs.mkdirSync(words.at(-1)!, { recursive: true });
    }
    if (program === 'systemctl') {
      if (['stop', 'restart', 'disable'].includes(words[0]!)) await this.stop();
      if (['start', 'restart', 'enable'].includes(words[0]!)) this.#start();
    }
  }

  #install(prefix: string): void {
    const modules = path.join(prefix, 'node_modules');
    fs.mkdirSync(path.join(modules, '.bin'), { recursive: true });
    fs.symlinkSync(this.#package, path.join(modules, 'odradek'));
    fs.symlinkSync('../odradek/bin/odradek', path.join(modules, '.bin/odradek'));
  }

  /** Starts what the unit says. */
  #start(): void {
    const unit = fs.readFileSync(path.join(this.#root, UNIT), 'utf8');
    const command = /^ExecStart=(.+)$/m.exec(unit)![1]!;
    const state = path.join(this.#root, 'var/lib', /^StateDirectory=(.+)$/m.exec(unit)![1]!);
    fs.mkdirSync(state, { recursive: true });
    const node = spawn('bash', ['-c', `exec ${this.here(command)}`], {
      cwd: state,
      env: { ...process.env, STATE_DIRECTORY: state },
      stdio: ['ignore', 'ignore', 'pipe'],
    });
    node.stderr!.on('data', data => (this.#log += data));
    this.#node = node;
  }

  async stop(signal: NodeJS.Signals = 'SIGTERM'): Promise<void> {
    const node = this.#node;
    this.#node = undefined;
    if (node === undefined || node.exitCode !== null || node.signalCode !== null) return;
    const ended = once(node, 'close');
    node.kill(signal);
    await ended;
  }

  /** The end of the node's log. */
  get lastLines(): string {
    return this.#log.split('\n').slice(-8).join('\n');
  }

  /** The log directories that the node has. */
  get logDirectories(): string[] {
    const disks = path.join(this.#root, 'srv');
    return fs
      .readdirSync(disks)
      .map(disk => path.join(disks, disk, 'odradek'))
      .filter(folder => fs.existsSync(folder));
  }
}

/** Does a step on the machines that its first line names. */
export async function followOn(
  machines: readonly PlayMachine[],
  step: Step,
  document: string,
): Promise<void> {
  const { line, text } = step.block;
  const place = placeOf(step.block);
  assert.ok(place !== undefined, `Line ${line} of ${document} names no machine`);
  const chosen = machines.filter(({ name }) => place.machines.includes(name));
  assert.equal(chosen.length, place.machines.length, `Line ${line} of ${document} names an unknown machine`);
  if (place.file === undefined) await Promise.all(chosen.map(machine => machine.follow(step, document)));
  else for (const machine of chosen) machine.writeFile(place.file, text);
}

interface PlayMachineOptions {
  readonly root: string;
  readonly packageFolder: string;
  readonly addresses: ReadonlyMap<string, string>;
}

/** Substitutes for programs that need the whole machine: the test is asked to play them. */
const PLAYED = `
played() { echo "$*" >&3; read -r _ <&4; }
sudo() { if [ "$1" = -u ]; then shift 2; fi; "$@"; }
useradd() { :; }
umount() { :; }
install() { if [ "$1" = -d ]; then mkdir -p "\${@: -1}"; else command install "\${@:3}"; fi; }
# Paths in the copied files become those of the target machine.
scp() {
  local own=\${PWD%/home} host=\${@: -1} file
  local target=\${own%/*}/\${host%:}
  for file in "\${@:1:$#-1}"; do sed "s|$own/|$target/|g" "$file" > "$target/home/\${file##*/}"; done
}
npm() { played npm "$@"; }
mkfs.ext4() { played mkfs.ext4 "$@"; }
mount() { played mount "$@"; }
systemctl() { played systemctl "$@"; }
`;
