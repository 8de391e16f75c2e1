import type { Case, LoginCase } from '../support/program.ts';
import { aclCases } from './acls.ts';
import { clusterCases } from './cluster.ts';
import { comparedCases } from './compared.ts';
import { configCases } from './configs.ts';
import { consoleCases } from './consoles.ts';
import { groupCases } from './groups.ts';
import { loadCases } from './load.ts';
import { allLoginCases } from './logins.ts';
import { recordCases } from './records.ts';
import { shareGroupCases } from './share_groups.ts';
import { logIn, RunningTool } from './tools.ts';
import { topicCases } from './topics.ts';
import { transactionCases } from './transactions.ts';

const all: Readonly<Record<string, Case>> = {
  ...clusterCases,
  ...topicCases,
  ...configCases,
  ...aclCases,
  ...consoleCases,
  ...recordCases,
  ...groupCases,
  ...shareGroupCases,
  ...transactionCases,
  ...loadCases,
  ...comparedCases,
};

const withTools =
  (run: LoginCase): LoginCase =>
  scenario => {
    logIn(scenario);
    return run(scenario).finally(() => RunningTool.endAll());
  };

/** Every case of Kafka's command line tools, in the order in which they run. */
export const cases = Object.fromEntries(Object.entries(all).map(([name, run]) => [name, withTools(run)]));

/** Only for nodes with security. */
export const loginCases: Readonly<Record<string, LoginCase>> = Object.fromEntries(
  Object.entries(allLoginCases).map(([name, run]) => [name, withTools(run)]),
);
