import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Alert } from '../../src/console/api/alerts.ts';
import { foldEffects } from '../../src/console/folded_alerts.ts';

const alert = (name: string, more: Partial<Alert> = {}) =>
  ({ name, state: 'firing', muted: null, labels: {}, ...more }) as Alert;
const down = (broker: number) => alert('BrokerDown', { labels: { broker: String(broker) } });
const effect = (...causes: number[]) => alert('UnderMinIsr', { muted: 'inhibited', causes });
const folded = (...alerts: Alert[]) =>
  foldEffects(alerts).map(({ effects, name }) => `${name} ${effects}`.trim());

test('inhibited alerts are counted at each of their causes', () => {
  assert.deepEqual(
    folded(down(2), down(3), effect(2), effect(2, 3), alert('IsrChurn', { muted: 'silenced' })),
    [
      'BrokerDown This problem also causes 2 UnderMinIsr alerts.',
      'BrokerDown This problem also causes 1 UnderMinIsr alert.',
      'IsrChurn',
    ],
  );
});

test('BrokersDown takes all inhibited alerts', () => {
  assert.deepEqual(folded(alert('BrokersDown'), { ...down(2), muted: 'inhibited' }, effect(2)), [
    'BrokersDown This problem also causes 1 BrokerDown alert and 1 UnderMinIsr alert.',
  ]);
});

test('an alert stays if its cause is not listed', () => {
  assert.deepEqual(folded(down(3), effect(2)), ['BrokerDown', 'UnderMinIsr']);
});

test('pending alerts about the replicas of a demoted broker are counted at its demotion', () => {
  const behind = (...causes: number[]) => alert('UnderReplicatedPartitions', { state: 'pending', causes });
  assert.deepEqual(
    folded(alert('BrokerDemoted', { labels: { broker: '3' } }), behind(3), behind(3), behind(2, 3)),
    [
      'BrokerDemoted This problem also causes 2 UnderReplicatedPartitions alerts.',
      'UnderReplicatedPartitions',
    ],
  );
});
