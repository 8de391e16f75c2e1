import { type AlertTransport, NotTaken } from '../monitor/alerts/delivery/alert_transport.ts';

const refuse = async () =>
  new NotTaken('A simulated cluster, or one inside a test, sends no alerts', { isFinal: true });

/** A transport that reaches nobody, so that a test with the settings of a real cluster pages nobody. */
export const NO_ALERT_RECEIVERS: AlertTransport = { post: refuse, mail: refuse };
