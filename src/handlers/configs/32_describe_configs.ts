import { defaultReplicationFactor } from '../../controller/topics/topic_defaults.ts';
import type { DescribeConfigs, DescribeConfigsRequest } from '../../messages/32_describe_configs.ts';
import { type ErrorCode, Errors } from '../../model/error_codes.ts';
import { Failure, failed } from '../../model/failure.ts';
import { topicNameProblem } from '../../model/topic_name.ts';
import type { MessageInput } from '../../protocol/schema.ts';
import { ConfigResourceType, checkResource } from '../../settings/config_resource.ts';
import {
  ConfigSource,
  type DescribedConfig,
  type DescribeOptions,
  describeBroker,
  describeClientMetrics,
  describeCluster,
  describeGroup,
  describeTopic,
} from '../../settings/describe_configs.ts';
import { accessOf } from '../authorization/access.ts';
import { checkConfigRight } from '../authorization/config_right.ts';
import type { Services } from '../broker_services.ts';
import type { RequestContext } from '../request_context.ts';
import { checkLoggersOf, describeLoggers } from './broker_loggers.ts';

type Response = MessageInput<(typeof DescribeConfigs)['response']>;

/** Describes the settings of topics, brokers and groups. Each broker knows only its own settings. */
export function handleDescribeConfigs(
  request: DescribeConfigsRequest,
  context: RequestContext,
  services: Services<'authorizer' | 'loggers' | 'metadata' | 'node' | 'nodeId'>,
): Response {
  const { includeSynonyms, includeDocumentation } = request;
  const access = accessOf(context, services);
  const results = request.resources.map(({ resourceType, resourceName, configurationKeys }) => {
    const options = { keys: configurationKeys, includeSynonyms, includeDocumentation };
    const resource = { type: resourceType, name: resourceName };
    const configs =
      checkConfigRight('DESCRIBE_CONFIGS', resource, access) ??
      describe(resourceType, resourceName, options, services);
    const errorCode: ErrorCode = failed(configs) ? configs.code : Errors.NONE;
    return {
      errorCode,
      errorMessage: failed(configs) ? configs.message : null,
      resourceType,
      resourceName,
      configs: failed(configs) ? [] : configs,
    };
  });
  return { throttleTimeMs: 0, results };
}

/** Unless it is set, `default.replication.factor` follows the size of the cluster. Programs create topics with it. */
function withFactorInUse(config: DescribedConfig, factor: number): DescribedConfig {
  if (config.name !== 'default.replication.factor' || config.configSource !== ConfigSource.DEFAULT)
    return config;
  const value = String(factor);
  return { ...config, value, synonyms: config.synonyms.map(synonym => ({ ...synonym, value })) };
}

function describe(
  type: number,
  name: string,
  options: DescribeOptions,
  { metadata: { image }, node, nodeId, loggers }: Services<'loggers' | 'metadata' | 'node' | 'nodeId'>,
): DescribedConfig[] | Failure {
  const nameProblem = type === ConfigResourceType.TOPIC ? topicNameProblem(name) : undefined;
  if (nameProblem !== undefined) return new Failure(Errors.INVALID_TOPIC_EXCEPTION, nameProblem);
  if (type === ConfigResourceType.BROKER_LOGGER) {
    return checkLoggersOf(name, nodeId) ?? describeLoggers(loggers, options.keys);
  }
  const problem = checkResource({ type, name });
  if (problem !== undefined) return problem;
  const own = image.configs.of({ type, name });
  switch (type) {
    case ConfigResourceType.TOPIC: {
      if (image.topics.byName(name) !== undefined) return describeTopic(node, own, options);
      return new Failure(Errors.UNKNOWN_TOPIC_OR_PARTITION, `There is no topic ${name}`);
    }
    case ConfigResourceType.BROKER:
      if (name === '') return describeCluster(node, options);
      if (Number(name) === nodeId) {
        const factor = defaultReplicationFactor({ image, node, settings: node.current });
        return describeBroker(node, options).map(config => withFactorInUse(config, factor));
      }
      return new Failure(
        Errors.INVALID_REQUEST,
        `Broker ${nodeId} does not know the settings of broker ${name}: ask broker ${name}`,
      );
    case ConfigResourceType.GROUP:
      return describeGroup(node, own, options);
    default:
      return describeClientMetrics(own, options);
  }
}
