/* kafka-console-consumer and kafka-console-producer. */

import { Errors } from '../../model/error_codes.ts';
import { Failure, failed } from '../../model/failure.ts';
import { parsePropertiesFile } from '../../settings/properties_file.ts';
import { printRecords } from '../actions/consume.ts';
import { produce } from '../actions/produce.ts';
import type { CommandContext } from '../command_context.ts';
import type { ClientSettings } from '../connection/client_settings.ts';
import { Misuse } from '../exit_codes.ts';
import { readText } from '../input/input_files.ts';
import type { Given, ToolAction } from './given.ts';
import { matchingTopics } from './tool_input.ts';

export const consoleProducer: ToolAction = async (context, _args, given) => {
  const topic = given.required('--topic');
  if (failed(topic)) return topic;
  const readerProperty = propertiesOf(given, 'reader');
  if (failed(readerProperty)) return readerProperty;
  const codec = given.last('--compression-codec');
  return await produce(context, [topic], {
    value: [],
    header: [],
    readerProperty,
    ...(codec !== undefined && { compression: codec || 'gzip' }),
  });
};

export const consoleConsumer: ToolAction = async (context, _args, given) => {
  const formatter = given.last('--formatter');
  if (formatter?.endsWith('.DefaultMessageFormatter') === false)
    return new Misuse(
      `--formatter ${formatter} needs Java. "odradek consume TOPIC -f FORMAT" has other formats`,
    );
  const properties = propertiesOf(given, 'formatter');
  if (failed(properties)) return properties;
  const deserializers = ['key', 'value'].flatMap(part =>
    given.all(`--${part}-deserializer`).map(name => `${part}.deserializer=${name}`),
  );
  const settings = await context.settings();
  if (failed(settings)) return settings;
  const group = given.last('--group') ?? settings.groupId;
  if (group !== (settings.groupId ?? group)) return new Misuse('--group and group.id differ: give only one');
  const from = startOf(given, settings, group);
  if (failed(from)) return from;
  const topics = await topicsOf(context, given);
  if (failed(topics)) return topics;
  const [partition, count, timeoutMs] = ['--partition', '--max-messages', '--timeout-ms'].map(option =>
    given.last(option),
  );
  const printed = await printRecords(context, topics, {
    from,
    filter: [],
    commit: true,
    formatterProperty: [...properties, ...deserializers],
    ...(group !== undefined && { group }),
    ...(partition !== undefined && { partition }),
    // Both have -1 for no limit.
    ...(count !== undefined && count !== '-1' && { count }),
    ...(timeoutMs !== undefined && timeoutMs !== '-1' && { timeoutMs }),
  });
  if (failed(printed)) return printed;
  context.note(`Processed a total of ${printed} messages`);
  return undefined;
};

/** Those of the file, and after them those of the line. */
function propertiesOf(given: Given, part: 'formatter' | 'reader'): string[] | Misuse {
  const file = given.last(`--${part}-config`);
  const text = file === undefined ? '' : readText(file);
  if (failed(text)) return text;
  const inFile = parsePropertiesFile(text).map(({ key, value }) => `${key}=${value}`);
  return [...inFile, ...given.all(`--${part}-property`)];
}

function startOf(given: Given, { consumer }: ClientSettings, group: string | undefined): string | Misuse {
  const [offset, isFromStart] = [given.last('--offset'), given.has('--from-beginning')];
  if (offset !== undefined) {
    if (!given.has('--partition') || isFromStart)
      return new Misuse('--offset needs --partition, and cannot be combined with --from-beginning');
    return /^(earliest|latest|\d+)$/i.test(offset)
      ? offset.toLowerCase()
      : new Misuse(`--offset is "${offset}", but must be earliest, latest or an offset`);
  }
  const { offsetReset } = consumer;
  if (isFromStart)
    return (offsetReset ?? 'earliest') === 'earliest'
      ? 'start'
      : new Misuse(`--from-beginning cannot be combined with auto.offset.reset=${offsetReset}`);
  if (given.has('--partition')) return 'end';
  if (offsetReset === 'none' && group === undefined)
    return new Misuse('auto.offset.reset=none needs --group');
  return offsetReset === 'earliest' ? 'start' : 'end';
}

/** A consumer may start before its producer, so a missing topic is created if the brokers allow that. */
async function topicsOf(context: CommandContext, given: Given): Promise<string[] | Failure> {
  const option = given.choice('--topic', '--include');
  if (failed(option)) return option;
  if (given.all(option).length > 1)
    return new Misuse(`${option} is given twice. For several topics, use --include 'one|other'`);
  const text = given.last(option)!;
  const client = await context.connect({ allowAutoTopicCreation: true });
  if (failed(client)) return client;
  if (option === '--topic') return (await client.waitForTopic(text)) ?? [text];
  const topics = await matchingTopics(client, text);
  if (failed(topics)) return topics;
  const names = topics.filter(({ isInternal }) => !isInternal).map(({ name }) => name);
  return names.length > 0
    ? names
    : new Failure(Errors.UNKNOWN_TOPIC_OR_PARTITION, `No topic matches "${text}"`);
}
