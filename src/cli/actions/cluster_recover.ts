import fs from 'node:fs';
import process from 'node:process';
import { recoverFromDisaster } from '../../disaster_recovery/recover_from_disaster.ts';
import { decodeInput, encodeInput, refusal, type Survivor } from '../../disaster_recovery/survivor.ts';
import { NodeClock } from '../../io/node_clock.ts';
import { NodeDisk } from '../../io/node_disk.ts';
import { NodeNetwork } from '../../io/node_network.ts';
import { NodeRandom } from '../../io/node_random.ts';
import { NodeWeb } from '../../io/node_web.ts';
import { type Failure, failed } from '../../model/failure.ts';
import { fileText } from '../../model/file_text.ts';
import { LoginTokens } from '../../security/oauth/login_tokens.ts';
import type { Configuration } from '../../settings/configuration.ts';
import { Misuse } from '../exit_codes.ts';
import { readNodeConfiguration } from '../node/read_configuration.ts';
import { showDisasterRecovery } from '../output/disaster_recovery_blocks.ts';
import type { Action } from '../run_action.ts';
import { planBrokers } from '../several_brokers/broker_plans.ts';
import { NoteLogger } from '../terminal_context.ts';

interface Options {
  readonly config: readonly string[];
  readonly override: readonly string[];
  readonly save?: string;
  readonly with?: readonly string[];
  readonly join?: boolean;
  readonly emptyLost?: boolean;
  readonly ignoreUnidentified?: boolean;
  readonly execute?: boolean;
}

export const clusterRecover: Action<[], Options> = async (context, _, options) => {
  const { emptyLost = false, execute = false, ignoreUnidentified = false, join = false, save } = options;
  const isPlanned = options.with !== undefined || emptyLost;
  if (save !== undefined && (execute || join || isPlanned)) {
    return new Misuse('--save only writes a file: use it without --execute, --with, --join and --empty-lost');
  }
  if (join && isPlanned) return new Misuse('Use --join without --with and --empty-lost');
  const nodes = readNodes(options, context.terminal.environment);
  if (failed(nodes)) return nodes;
  const saved = checkOwner(nodes) ?? readSaved(options.with ?? []);
  if (failed(saved)) return saved;
  const clock = new NodeClock();
  const ports = {
    clock,
    disk: new NodeDisk(),
    random: new NodeRandom(),
    network: new NodeNetwork(new NoteLogger(text => context.note(`odradek: ${text}`))),
    tokens: new LoginTokens({ clock, web: new NodeWeb() }),
  };
  const outcome = await recoverFromDisaster(ports, {
    task: save !== undefined ? 'survey' : join ? 'join' : 'recover',
    nodes,
    saved,
    execute,
    emptiesLost: emptyLost,
    ignoresUnidentified: ignoreUnidentified,
  });
  if (failed(outcome)) return outcome;
  const unsaved = outcome.kind === 'surveyed' ? writeSaved(save!, outcome.survivors) : undefined;
  const backupUrl = nodes.map(({ settings }) => settings.backupUrl).find(url => url !== '');
  if (unsaved === undefined) await showDisasterRecovery(context, outcome, { backupUrl, isExecuted: execute });
  return unsaved;
};

/** The settings of each node, and of the further brokers of `num.brokers`. */
function readNodes({ config, override }: Options, environment: NodeJS.ProcessEnv): Configuration[] | Failure {
  const nodes: Configuration[] = [];
  for (const file of config.length === 0 ? [{}] : config.map(each => ({ config: each }))) {
    const first = readNodeConfiguration({ ...file, override }, environment);
    if (failed(first)) return first;
    const plans = first.settings.numBrokers > 1 ? planBrokers(first) : [];
    if (failed(plans)) return plans;
    nodes.push(first);
    for (const { overrides } of plans.slice(1)) {
      const further = readNodeConfiguration({ ...file, override: [...override, ...overrides] }, environment);
      if (failed(further)) return further;
      nodes.push(further);
    }
  }
  return nodes;
}

/** A node could not change the files that root would create in its directories. */
function checkOwner(nodes: readonly Configuration[]): Failure | undefined {
  if (process.getuid?.() !== 0) return undefined;
  for (const path of nodes.flatMap(({ settings }) => [settings.metadataLogDir, ...settings.logDirs])) {
    const owned = [`${path}/meta.properties`, path].find(each => fs.existsSync(each));
    const uid = owned === undefined ? 0 : fs.statSync(owned).uid;
    if (uid !== 0)
      return refusal(`${owned} belongs to user ${uid}. Run the command as that user: sudo -u '#${uid}' …`);
  }
  return undefined;
}

function readSaved(files: readonly string[]): Survivor[] | Failure {
  const survivors: Survivor[] = [];
  for (const file of files) {
    try {
      const input = decodeInput(fileText(fs.readFileSync(file)), file);
      if (failed(input)) return input;
      survivors.push(...input.survivors);
    } catch (error) {
      return refusal(`Cannot read ${file}: ${(error as Error).message}`);
    }
  }
  return survivors;
}

function writeSaved(file: string, survivors: readonly Survivor[]): Failure | undefined {
  try {
    // The metadata has the users' credentials. An existing file may be the one that other survivors have used.
    fs.writeFileSync(file, encodeInput({ survivors, emptiesLost: false }), { mode: 0o600, flag: 'wx' });
    return undefined;
  } catch (error) {
    return refusal(`Cannot create ${file}: ${(error as Error).message}`);
  }
}
