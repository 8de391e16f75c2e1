import type { BrokerCondition } from '../../messages/63_broker_heartbeat.ts';
import type { BrokerRegistration } from '../../metadata/image/broker_registration.ts';
import { IMPAIRMENTS, type Impairment, impairmentsIn, supportsDemotion } from '../../metadata/impairments.ts';
import type { MetadataRecord } from '../../metadata/metadata_record.ts';
import { storedRecord } from '../../metadata/stored_record.ts';
import type { Clock, Logger } from '../../model/ports.ts';
import type { MetadataView } from '../metadata_view.ts';
import { PartitionChanger } from '../partitions/partition_changer.ts';
import { DemotionJudge } from './demotion_judge.ts';

/** The number of partitions that one round changes. */
const STEP_PARTITIONS = 1_000;
/** While brokers are impaired, all partitions are checked this often: new ones appear, and replicas catch up. */
const RECHECK_MS = 500;
/** A report is evidence for so many heartbeat intervals. */
const FRESH_HEARTBEATS = 3;

/** Keeps the stored impairments up to date, and moves partitions away from impaired replicas. */
export class Demotions {
  readonly #judge = new DemotionJudge();
  readonly #clock: Clock;
  readonly #logger: Logger;
  #hasReports = false;
  #checkAtMs = Number.NEGATIVE_INFINITY;

  constructor(clock: Clock, logger: Logger) {
    this.#clock = clock;
    this.#logger = logger;
  }

  report(broker: BrokerRegistration, condition: BrokerCondition): void {
    this.#judge.report(broker, condition, this.#clock.monotonicMs());
    this.#hasReports = true;
  }

  /** @returns the record that changes the stored impairments, if they differ */
  review({ image, settings }: MetadataView): MetadataRecord[] {
    if (!this.#hasReports) return [];
    this.#hasReports = false;
    const before = impairmentsIn(image);
    const moment = {
      brokers: image.cluster.brokers,
      nowMs: this.#clock.monotonicMs(),
      maxAgeMs: FRESH_HEARTBEATS * settings.brokerHeartbeatIntervalMs,
    };
    const isOn = settings.brokerDemotionEnable && supportsDemotion(image);
    const after = isOn ? this.#judge.judge(before, moment) : [];
    if (IMPAIRMENTS.encode(after) === IMPAIRMENTS.text(image.configs)) return [];
    for (const each of onlyIn(after, before)) this.#logger.warn('demoting a broker', each);
    for (const each of onlyIn(before, after)) this.#logger.info('the demotion of a broker has ended', each);
    this.#checkAtMs = moment.nowMs;
    return [storedRecord(IMPAIRMENTS, after)];
  }

  /** @returns the next changes of partitions that the impairments call for */
  move(context: MetadataView): MetadataRecord[] {
    const nowMs = this.#clock.monotonicMs();
    if (nowMs < this.#checkAtMs || impairmentsIn(context.image).length === 0) return [];
    const changer = new PartitionChanger(context);
    const records: MetadataRecord[] = [];
    context.image.topics.forEachPartition((partition, index, topic) => {
      const record =
        records.length < STEP_PARTITIONS ? changer.demote({ topic, index, partition }) : undefined;
      if (record !== undefined) records.push(record);
    });
    if (records.length < STEP_PARTITIONS) this.#checkAtMs = nowMs + RECHECK_MS;
    return records;
  }
}

/** The log fields of the impairments that `others` lacks. */
function onlyIn(impairments: readonly Impairment[], others: readonly Impairment[]) {
  const known = new Set(others.map(each => IMPAIRMENTS.encode([each])));
  return impairments
    .filter(each => !known.has(IMPAIRMENTS.encode([each])))
    .map(({ brokerId, reason, directory }) => ({ broker: brokerId, reason, directoryId: directory }));
}
