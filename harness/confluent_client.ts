/* Confluent's client for JavaScript, whose install downloads a library from GitHub unless it is built from source. */
import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { build, requireTool, TOOLS, type Workshop } from './toolchain.ts';

const PACKAGE = '@confluentinc/kafka-javascript@1.11.1';

/** The variables with which npm builds the client for this Node with conda-forge's librdkafka; none without micromamba. */
export async function confluentBuildVariables(
  workshop: Workshop,
  node = process.execPath,
): Promise<Record<string, string>> {
  if (spawnSync('micromamba', ['--version']).status !== 0) return {};
  const into = join(workshop.cache, 'conda-librdkafka');
  const prefix = join(into, 'prefix');
  const steps = [
    { file: 'micromamba', args: ['create', '-yq', '-p', prefix, '-c', 'conda-forge', 'librdkafka'] },
  ];
  await build(workshop, { what: 'installing librdkafka with micromamba', into, sources: [], steps });
  const home = dirname(dirname(node));
  return {
    BUILD_LIBRDKAFKA: '0',
    npm_config_build_from_source: 'true',
    CXXFLAGS: `-I${prefix}/include -I${prefix}/include/librdkafka`,
    LDFLAGS: `-L${prefix}/lib -Wl,-rpath,${prefix}/lib`,
    ...(existsSync(join(home, 'include/node/node.h')) && { npm_config_nodedir: home }),
  };
}

/** @returns the folder in which it is installed for this Node */
export async function installConfluent(workshop: Workshop): Promise<string> {
  await requireTool(TOOLS.npm);
  const into = join(workshop.cache, `confluent-${process.versions.modules}`);
  const env = await confluentBuildVariables(workshop);
  const steps = [
    { file: 'npm', args: ['install', '--prefix', into, '--no-audit', '--no-fund', PACKAGE], env },
  ];
  await build(workshop, { what: "installing Confluent's client with npm", into, sources: [], steps });
  return into;
}
