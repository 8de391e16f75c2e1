/* The churn: tenants that come with a user, ACLs, a quota, a schema and a topic of their own, work a little, and go. */
import { librdkafkaOptions } from '../../conformance/security/logins.ts';
import type { Operator } from './operator.ts';
import type { PythonClients } from './python_clients.ts';

const CLIENTS_TIMEOUT_MS = 90_000;
/** Undeletes are rare, because the metadata keeps a notice of each for a day, which no setting shortens. */
const VISITS_PER_UNDELETE = 60;
const PAGES = [
  'cluster',
  'topics',
  'groups',
  'transactions',
  'trash',
  'schemas',
  'mirrors',
  'backup',
  'alerts',
  'history',
];

/**
 * One tenant's whole stay. Whatever does not expire by itself is deleted at its end.
 * @returns whether its clients got to their end
 * @throws if a record is missing or wrong, or a change is refused for long
 */
export async function visit(number: number, operator: Operator, python: PythonClients): Promise<boolean> {
  const name = `visit-${number}`;
  const by = { user: name, password: `secret-of-${name}` };
  const subject = `/subjects/${name}-value`;
  const rights = `--allow-principal User:${name} --resource-pattern-type prefixed`;
  const tiered =
    number % 4 === 0 ? ' -c remote.storage.enable=true -c segment.ms=1000 -c local.retention.ms=1' : '';
  await operator.command(`user add ${name}`, by.password);
  await operator.command(`acl add ${rights} -t ${name} -g ${name}- --transactional-id ${name}-`);
  await operator.command(`quota set --user ${name} producer_byte_rate=100000 consumer_byte_rate=100000`);
  await operator.command(`config set group/${name}-share share.auto.offset.reset=earliest`);
  await operator.command(
    `topic create ${name} --if-not-exists -p 2 -c confluent.value.schema.validation=true${tiered}`,
  );
  const schema = JSON.stringify({
    type: 'record',
    name: `Visit${number}`,
    fields: [{ name: 'text', type: 'string' }],
  });
  const { id: schemaId } = JSON.parse(
    await operator.request('registryPort', `${subject}/versions`, { method: 'POST', body: { schema } }),
  ) as { id: number };

  const settings = librdkafkaOptions({ ...operator.login, by });
  const clients = python.start('visitor.py', { name, schemaId, settings, dies: number % 3 === 0 });
  const hasFinished = await clients.finish(CLIENTS_TIMEOUT_MS);

  for (const page of [`topics/${name}`, `topics/${name}/messages`, PAGES[number % PAGES.length]])
    await operator.request('httpPort', `/api/v1/${page}`);
  if (hasFinished && number % VISITS_PER_UNDELETE === 1) await checkUndelete(name, operator);
  if (number % 3 === 2) await operator.command(`topic trim ${name} --before end --execute`);

  await operator.command(`topic delete ${name} --if-exists --execute`);
  await operator.request('registryPort', subject, { method: 'DELETE' });
  await operator.request('registryPort', `${subject}?permanent=true`, { method: 'DELETE' });
  await operator.command(`group delete ${name}-share --execute`);
  await operator.command(`config unset group/${name}-share share.auto.offset.reset`);
  await operator.command(`quota unset --user ${name} producer_byte_rate consumer_byte_rate`);
  await operator.command(`acl remove --principal User:${name} --execute`);
  await operator.command(`user remove ${name} --execute`);
  return hasFinished;
}

async function checkUndelete(topic: string, operator: Operator): Promise<void> {
  const read = async () =>
    (await operator.query(`consume ${topic} -e --read-committed -f %p:%o:%v{hex}\\n`))
      .split('\n')
      .sort()
      .join();
  const before = await read();
  await operator.command(`topic delete ${topic} --if-exists --execute`);
  await operator.command(`topic restore ${topic}`);
  if (before === '' || (await read()) !== before)
    throw new Error(`${topic} has other records after its undelete`);
}
