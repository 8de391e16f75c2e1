import { api, bool, bytes, int8, int16, int32, message, uuid } from '../protocol/schema.ts';

/* Sends a client's metrics to the broker (KIP-714). */

const PushTelemetryRequest = message(
  { name: 'PushTelemetryRequest', key: 72, versions: '0', flexible: '0+' },
  {
    clientInstanceId: uuid('0+'),
    subscriptionId: int32('0+'),
    terminating: bool('0+'),
    compressionType: int8('0+'),
    metrics: bytes('0+'),
  },
);

const PushTelemetryResponse = message(
  { name: 'PushTelemetryResponse', key: 72, versions: '0', flexible: '0+' },
  {
    throttleTimeMs: int32('0+'),
    errorCode: int16('0+'),
  },
);

export const PushTelemetry = api({
  key: 72,
  name: 'PushTelemetry',
  listeners: ['broker'],
  request: PushTelemetryRequest,
  response: PushTelemetryResponse,
});
