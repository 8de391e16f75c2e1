/*
 * npm run suite -- containers: tests a release with podman, compose, Testcontainers and Kubernetes' API server. It needs
 * Linux and root. No image is pulled, and containers run in a network namespace of their own.
 */
import { spawnSync } from 'node:child_process';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { Argument, Command } from 'commander';
import { BASE_IMAGE, exec, HERE } from './podman.ts';

const PROGRAMS: Readonly<Record<string, readonly string[]>> = {
  image: [],
  compose: ['docker-compose'],
  testcontainers: ['mvn', 'java'],
  chart: ['etcd', 'kube-apiserver', 'kube-controller-manager'],
};

/** All of a machine's podmans would share the state of their DNS in /run/containers. */
const ISOLATE =
  'ip link set lo up && mkdir -p /run/containers && mount -t tmpfs none /run/containers && exec "$@"';

const command = new Command('npm run suite -- containers')
  .addArgument(new Argument('[suites...]').choices(Object.keys(PROGRAMS)))
  .option('--folder <folder>', 'keep the images and downloads there')
  .option('--no-build', "use the folder's release")
  .option('--match <pattern>', 'run only tests with such a name')
  .parse();
const options = command.opts<{ folder?: string; build: boolean; match?: string }>();
const suites = command.args.length > 0 ? command.args : Object.keys(PROGRAMS);

const needed = ['podman', 'runc', 'busybox', 'helm', 'ip', ...suites.flatMap(suite => PROGRAMS[suite]!)];
const missing = needed.filter(name => spawnSync('which', [name]).status !== 0);
if (process.getuid?.() !== 0) missing.push('the user root');
// The base image is made of this Node. Node 20 waits for the name server when it exits.
if (Number.parseInt(process.versions.node, 10) < 24) missing.push('Node 24, as in the image');
if (missing.length > 0) command.error(`These tests need ${missing.join(', ')}: see CONTRIBUTING.md`);

const folder = path.resolve(options.folder ?? fs.mkdtempSync(path.join(os.tmpdir(), 'odradek-')));

/** Keeps podman away from the machine's own images and networks. */
function configurePodman(): void {
  const files = {
    CONTAINERS_CONF: `[containers]
default_ulimits = ["nofile=4096:4096", "nproc=4096:4096"]
log_driver = "k8s-file"
http_proxy = false
[engine]
runtime = "runc"
cgroup_manager = "cgroupfs"
events_logger = "file"
pull_policy = "never"
tmp_dir = "${folder}/libpod"
[network]
network_backend = "netavark"
network_config_dir = "${folder}/networks"
`,
    CONTAINERS_STORAGE_CONF: `[storage]
driver = "overlay"
graphroot = "${folder}/storage"
runroot = "${folder}/run"
[storage.options.overlay]
skip_mount_home = "true"
`,
  };
  fs.mkdirSync(folder, { recursive: true });
  for (const [variable, text] of Object.entries(files)) {
    process.env[variable] = path.join(folder, variable.toLowerCase());
    fs.writeFileSync(process.env[variable], text);
  }
  process.env['DOCKER_HOST'] = `unix://${folder}/podman.sock`;
  process.env['CONTAINER_TESTS'] = folder;
}

async function prepare(): Promise<void> {
  if (spawnSync('podman', ['image', 'exists', BASE_IMAGE]).status !== 0)
    await exec('bash', `${HERE}/base_image.sh`, `${folder}/base`, BASE_IMAGE);
  if (options.build) {
    const args = ['--engine=podman', `--base-image=${BASE_IMAGE}`, `--out=${folder}/release`];
    await exec('unshare', '--mount', 'npm', 'run', 'release', '--', ...args);
  }
  if (!suites.includes('testcontainers')) return;
  for (const client of ['node', 'java'])
    fs.cpSync(`${HERE}/${client}`, `${folder}/${client}`, { recursive: true });
  await exec('npm', 'install', '--ignore-scripts', '--no-audit', `--prefix=${folder}/node`);
  await exec('mvn', '-q', '-f', `${folder}/java`, 'dependency:copy-dependencies');
}

try {
  configurePodman();
  await prepare();
  for (const suite of suites) {
    const isolated = ['--net', '--mount', 'sh', '-c', ISOLATE, '-'];
    const match = options.match === undefined ? [] : [`--test-name-pattern=${options.match}`];
    const node = [
      process.execPath,
      '--import=tsx',
      '--test-reporter=spec',
      ...match,
      `${HERE}/${suite}_suite.ts`,
    ];
    if (spawnSync('unshare', [...isolated, ...node], { stdio: 'inherit' }).status !== 0) process.exitCode = 1;
  }
} finally {
  if (options.folder === undefined) fs.rmSync(folder, { recursive: true, force: true });
}
