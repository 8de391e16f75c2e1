import { type DescribeDisks, diskReportOf } from '../../controller/healing/disk_reports.ts';
import { DescribeLogDirs } from '../../messages/35_describe_log_dirs.ts';
import { Errors } from '../../model/error_codes.ts';
import { Failure, failed } from '../../model/failure.ts';
import { endpointOfNode, type PeerSender } from '../../peers/peer_sender.ts';

const TIMEOUT_MS = 5_000;

/** Reads the disk usage of brokers with DescribeLogDirs, which Apache Kafka's brokers support as well. */
export function describeDisksOver(peers: PeerSender, listenerName: () => string): DescribeDisks {
  return async ({ id, listeners }, logs) => {
    const endpoint = listeners.find(({ name }) => name === listenerName()) ?? listeners[0];
    if (endpoint === undefined) {
      return new Failure(Errors.BROKER_NOT_AVAILABLE, `Broker ${id} has no listener`);
    }
    const topics =
      logs === 'all'
        ? null
        : Array.from(logs, ([topic, partitions]) => ({ topic, partitions: [...partitions] }));
    const response = await peers.send(
      endpointOfNode(id, endpoint),
      DescribeLogDirs,
      { topics },
      { timeoutMs: TIMEOUT_MS },
    );
    return failed(response) ? response : diskReportOf(response.results);
  };
}
