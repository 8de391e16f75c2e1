/* npm run release: builds the package, the image, the chart, a bill of materials and checksums. It publishes nothing. */
import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { Command, Option } from 'commander';
import { bundle } from '../build.ts';
import { bundledPackages } from '../build_licenses.ts';
import { run } from '../packed.ts';
import { billOfMaterials } from './bill_of_materials.ts';

const ENGINES = ['docker', 'podman'];
const CHECKSUMS = 'SHA256SUMS';

const options = new Command('npm run release --')
  .option('--out <folder>', 'the folder for the files', 'release')
  .option('--base-image <name>', "an image with Node, glibc and bash, instead of the Dockerfile's")
  .addOption(new Option('--engine <name>', 'the program that builds the image').choices(ENGINES))
  .option('--no-image', 'build no image')
  .option('--no-chart', 'build no chart')
  .parse()
  .opts<{ out: string; baseImage?: string; engine?: string; image: boolean; chart: boolean }>();

const readJson = (file: string) => JSON.parse(fs.readFileSync(file, 'utf8'));
const { version } = readJson('package.json');
const exec = (file: string, ...args: string[]) => run(file, args, { cwd: '.', node: process.execPath });
const works = (file: string, ...args: string[]) => spawnSync(file, args, { stdio: 'ignore' }).status === 0;

function findEngine(): string {
  const candidates = options.engine === undefined ? ENGINES : [options.engine];
  const engine = candidates.find(name => works(name, 'info'));
  if (engine !== undefined) return engine;
  throw new Error(
    `The image needs a working ${candidates.join(' or ')}: install or start it, or pass --no-image`,
  );
}

/** Builds the image from the package's own file, so that both have the same bytes. */
async function buildImage(engine: string, context: string, files: { tarball: string; archive: string }) {
  fs.cpSync('docker', path.join(context, 'docker'), { recursive: true });
  fs.copyFileSync('Dockerfile', path.join(context, 'Dockerfile'));
  await exec(
    'bash',
    'docker/unpack',
    files.tarball,
    context,
    '--os=linux',
    '--libc=glibc',
    '--prefer-offline',
  );
  const name = `localhost/odradek:${version}`;
  await exec(
    engine,
    'build',
    '--network=none',
    `--tag=${name}`,
    `--label=org.opencontainers.image.version=${version}`,
    // Podman's default format has no health check.
    ...(engine === 'podman' ? ['--format=docker'] : []),
    ...(options.baseImage === undefined ? [] : [`--build-arg=BASE_IMAGE=${options.baseImage}`]),
    context,
  );
  await exec(engine, 'save', `--output=${files.archive}`, name);
}

async function sha256(file: string): Promise<string> {
  const hash = createHash('sha256');
  for await (const chunk of fs.createReadStream(file)) hash.update(chunk);
  return hash.digest('hex');
}

async function release(work: string): Promise<void> {
  if (options.chart && !works('helm', 'version'))
    throw new Error('The chart needs helm: install it, or pass --no-chart');
  const engine = options.image ? findEngine() : undefined;
  const built = path.join(work, 'built');
  fs.mkdirSync(built);
  const bill = billOfMaterials(readJson('package-lock.json'), bundledPackages(await bundle('dist')));
  fs.writeFileSync(
    path.join(built, `odradek-${version}.cdx.json`),
    `${JSON.stringify(bill, undefined, 2)}\n`,
  );
  await exec('npm', 'pack', '--ignore-scripts', '--pack-destination', built);
  // npm and Helm give their files the same name.
  const packed = `odradek-${version}.tgz`;
  if (options.chart) {
    await exec(
      'helm',
      'package',
      'charts/odradek',
      `--version=${version}`,
      `--app-version=${version}`,
      '-d',
      work,
    );
    fs.renameSync(path.join(work, packed), path.join(built, `odradek-chart-${version}.tgz`));
  }
  if (engine !== undefined) {
    await buildImage(engine, path.join(work, 'context'), {
      tarball: path.join(built, packed),
      archive: path.join(built, `odradek-image-${version}-${process.arch}.tar`),
    });
  }
  let sums = '';
  for (const name of fs.readdirSync(built).sort())
    sums += `${await sha256(path.join(built, name))}  ${name}\n`;
  fs.writeFileSync(path.join(built, CHECKSUMS), sums);
  fs.cpSync(built, options.out, { recursive: true });
  for (const name of fs.readdirSync(built)) console.log(path.join(options.out, name));
}

const work = fs.mkdtempSync(path.join(os.tmpdir(), 'odradek-release-'));
try {
  await release(work);
} catch (error) {
  console.error((error as Error).message);
  process.exitCode = 1;
} finally {
  fs.rmSync(work, { recursive: true, force: true });
}
