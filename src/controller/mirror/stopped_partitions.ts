import type { MirrorRequest } from '../../messages/mirror/mirror_calls.ts';
import { isActive } from '../../metadata/image/broker_registration.ts';
import type { MirroredTopic } from '../../metadata/image/mirror_image.ts';
import type { PartitionRegistration } from '../../metadata/image/partition_registration.ts';
import type { MetadataRecord } from '../../metadata/metadata_record.ts';
import { whyNoRecopy } from '../../metadata/mirror_rules.ts';
import { Errors } from '../../model/error_codes.ts';
import { Failure } from '../../model/failure.ts';
import { asPartitionIndex } from '../../model/ids.ts';
import type { ControllerContext } from '../controller_context.ts';
import { PartitionChanger } from '../partitions/partition_changer.ts';

type Stops = MirrorRequest['stops'];

/** Whether a stop was found in a copy that has been given up since. */
const isOutdated = ({ leaderEpoch }: Stops[number], partition: PartitionRegistration | undefined): boolean =>
  partition?.isEmptied === true && leaderEpoch >= 0 && leaderEpoch < partition.cleanSinceEpoch;

export function withStops({ image }: ControllerContext, entry: MirroredTopic, found: Stops): MirroredTopic {
  const { partitions } = image.topics.byName(entry.name)!;
  const stops = [...found.filter(stop => !isOutdated(stop, partitions[stop.index])), ...entry.stops];
  return { ...entry, stops: [...new Map(stops.map(stop => [stop.index, stop])).values()] };
}

/** Begins a leader epoch with an empty log in each stopped partition: see `replica/earlier_copies.ts`. */
export function emptyPartitions(
  context: ControllerContext,
  entry: MirroredTopic,
  stops: Stops,
): { readonly entry: MirroredTopic; readonly records: MetadataRecord[] } | Failure {
  const { image, nowMs, settings } = context;
  const impossible = whyNoRecopy(image, settings);
  if (impossible !== undefined) return impossible;
  const topic = image.topics.byName(entry.name)!;
  // The broker repeats a call whose answer was lost.
  const due = stops.filter(stop => !isOutdated(stop, topic.partitions[stop.index]));
  const records: MetadataRecord[] = [];
  for (const { index, leaderEpoch } of due) {
    const partition = topic.partitions[index];
    if (partition?.leaderEpoch !== leaderEpoch || !isActive(image.cluster.brokers.get(partition.leader)))
      return new Failure(
        Errors.INVALID_UPDATE_VERSION,
        `The leader of ${topic.name}-${index} has changed meanwhile: try again`,
      );
    const followers = new Set(partition.replicas.filter(id => id !== partition.leader));
    records.push(
      new PartitionChanger(context, { suspect: followers }).change(
        { topic, index: asPartitionIndex(index), partition },
        { isr: [partition.leader], history: 'emptied' },
        'online',
      )!,
    );
  }
  const emptied = new Set(due.map(({ index }) => index));
  const isOther = ({ index }: { readonly index: number }) => !emptied.has(index);
  const begun = due.map(({ index, leaderEpoch }) => ({
    index,
    leaderEpoch: leaderEpoch + 1,
    sinceMs: BigInt(nowMs),
  }));
  const recopies = [...entry.recopies.filter(isOther), ...begun];
  return { records, entry: { ...entry, stops: entry.stops.filter(isOther), recopies } };
}
