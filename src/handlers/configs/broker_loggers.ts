/* Requests read and change the levels of this node's loggers (KIP-412). Changes last until the process ends. */

import { Errors } from '../../model/error_codes.ts';
import { Failure } from '../../model/failure.ts';
import type { NodeId } from '../../model/ids.ts';
import { LOGGER_LEVELS, type Loggers, ROOT_LOGGER } from '../../model/loggers.ts';
import { AlterOperation, type ConfigOperation } from '../../settings/config_changes.ts';
import { ConfigSource, type DescribedConfig } from '../../settings/describe_configs.ts';
import { shorten } from '../../settings/values.ts';

/** Checks that a resource names this node. */
export function checkLoggersOf(name: string, nodeId: NodeId): Failure | undefined {
  if (/^\d+$/.test(name) && Number(name) === nodeId) return undefined;
  return new Failure(
    Errors.INVALID_REQUEST,
    `Node ${nodeId} does not know the loggers of node "${shorten(name)}": ask that node`,
  );
}

export function describeLoggers(
  loggers: Loggers,
  keys: readonly string[] | null | undefined,
): DescribedConfig[] {
  const isAsked = (name: string) => keys == null || keys.length === 0 || keys.includes(name);
  return Array.from(loggers.levels())
    .filter(([name]) => isAsked(name))
    .map(([name, value]) => ({
      name,
      value,
      readOnly: false,
      configSource: ConfigSource.BROKER_LOGGER,
      isSensitive: false,
      synonyms: [],
      configType: 0,
      documentation: null,
    }));
}

/** Changes all levels that the request names, or none. */
export function alterLoggers(
  loggers: Loggers,
  operations: readonly ConfigOperation[],
  { validateOnly }: { readonly validateOnly: boolean },
): Failure | undefined {
  for (const operation of operations) {
    const refused = checkOperation(loggers, operation);
    if (refused !== undefined) return refused;
  }
  if (validateOnly) return undefined;
  for (const { name, configOperation, value } of operations) {
    const level = LOGGER_LEVELS.find(each => configOperation === AlterOperation.SET && each === value);
    loggers.setLevel(name, level);
    loggers.of('broker').warn('Logger level changed', { name, level: level ?? `that of ${ROOT_LOGGER}` });
  }
  return undefined;
}

function checkOperation(
  loggers: Loggers,
  { name, configOperation, value }: ConfigOperation,
): Failure | undefined {
  const { SET, DELETE } = AlterOperation;
  if (configOperation !== SET && configOperation !== DELETE) {
    return new Failure(Errors.INVALID_REQUEST, `the level of ${shorten(name)} can only be set or deleted`);
  }
  if (!loggers.has(name)) {
    const names = [...loggers.levels().keys()].join(', ');
    return new Failure(
      Errors.INVALID_CONFIG,
      `there is no logger ${shorten(name)}: the loggers are ${names}`,
    );
  }
  if (configOperation === DELETE) {
    if (name !== ROOT_LOGGER) return undefined;
    return new Failure(Errors.INVALID_REQUEST, `the level of ${ROOT_LOGGER} can be changed but not deleted`);
  }
  if (LOGGER_LEVELS.some(level => level === value)) return undefined;
  return new Failure(
    Errors.INVALID_CONFIG,
    `the level of ${name} cannot be ${shorten(value ?? 'null')}: it must be one of ${LOGGER_LEVELS.join(', ')}`,
  );
}
