import { assert } from '../../model/assert.ts';
import { asNodeId, type BrokerEpoch, type NodeId, type Offset, type Uuid } from '../../model/ids.ts';
import type { MetadataRecord, MetadataRecordValue } from '../metadata_record.ts';
import { hasControllerRegistrations, type MetadataVersion } from '../metadata_version.ts';
import {
  type BrokerRegistration,
  brokerFromRecord,
  brokerToRecord,
  changesFromRecord,
  featuresFromRecord,
} from './broker_registration.ts';
import { type ControllerRegistration, controllerToRecord } from './controller_registration.ts';
import type { MetadataDelta } from './metadata_delta.ts';
import { isSameRelease, type NodeRelease, releaseFromRecord } from './node_release.ts';

interface BrokerChange {
  readonly fenced?: boolean;
  readonly inControlledShutdown?: boolean;
  readonly directories?: readonly Uuid[];
  readonly cordonedDirectories?: readonly Uuid[];
  readonly machine?: string;
  readonly release?: NodeRelease;
}

const FENCING: Readonly<Record<number, BrokerChange>> = {
  0: {},
  1: { fenced: true },
  [-1]: { fenced: false },
};

/** All registered brokers and controllers. */
export class ClusterImage {
  readonly #brokers: Map<NodeId, BrokerRegistration>;
  readonly #controllers: Map<NodeId, ControllerRegistration>;
  readonly #isVoter: (id: NodeId) => boolean;

  /** @param isVoter asks the quorum, whose voters are not part of the metadata */
  constructor(
    isVoter: (id: NodeId) => boolean = () => true,
    brokers: ReadonlyMap<NodeId, BrokerRegistration> = new Map(),
    controllers: ReadonlyMap<NodeId, ControllerRegistration> = new Map(),
  ) {
    this.#isVoter = isVoter;
    this.#brokers = new Map(brokers);
    this.#controllers = new Map(controllers);
  }

  get brokers(): ReadonlyMap<NodeId, BrokerRegistration> {
    return this.#brokers;
  }

  get controllers(): ReadonlyMap<NodeId, ControllerRegistration> {
    return this.#controllers;
  }

  /** The controllers that can become active. A registration may outlive its controller's place in the quorum. */
  get votingControllers(): ControllerRegistration[] {
    return [...this.#controllers.values()].filter(({ id }) => this.#isVoter(id));
  }

  /** Whether a broker or a controller with this id is registered. */
  isNode(nodeId: NodeId): boolean {
    return this.#brokers.has(nodeId) || this.#controllers.has(nodeId);
  }

  clone(): ClusterImage {
    return new ClusterImage(this.#isVoter, this.#brokers, this.#controllers);
  }

  registerBroker(
    record: MetadataRecordValue<'RegisterBrokerRecord'>,
    offset: Offset,
    delta: MetadataDelta | undefined,
  ): void {
    const broker = brokerFromRecord(record, offset);
    delta?.brokerChanged(broker.id, this.#brokers.get(broker.id), broker);
    this.#brokers.set(broker.id, broker);
  }

  unregisterBroker(
    record: MetadataRecordValue<'UnregisterBrokerRecord'>,
    delta: MetadataDelta | undefined,
  ): void {
    const broker = this.#broker(record.brokerId, record.brokerEpoch as BrokerEpoch);
    delta?.brokerChanged(broker.id, broker, undefined);
    this.#brokers.delete(broker.id);
  }

  fenceBroker(
    record: MetadataRecordValue<'FenceBrokerRecord' | 'UnfenceBrokerRecord'>,
    fenced: boolean,
    delta: MetadataDelta | undefined,
  ): void {
    this.#change(this.#broker(record.id, record.epoch as BrokerEpoch), { fenced }, delta);
  }

  changeBroker(
    record: MetadataRecordValue<'BrokerRegistrationChangeRecord'>,
    delta: MetadataDelta | undefined,
  ): void {
    const fencing = FENCING[record.fenced];
    assert(fencing !== undefined, `a record has the invalid fencing change ${record.fenced}`);
    const shutdown = record.inControlledShutdown;
    assert(shutdown === 0 || shutdown === 1, `a record has the invalid shutdown change ${shutdown}`);
    const broker = this.#broker(record.brokerId, record.brokerEpoch as BrokerEpoch);
    const release = releaseFromRecord(record.release);
    const change: BrokerChange = {
      ...fencing,
      ...(shutdown === 1 ? { inControlledShutdown: true } : {}),
      ...(record.logDirs.length > 0 ? { directories: record.logDirs as Uuid[] } : {}),
      ...(record.cordonedLogDirs !== null ? { cordonedDirectories: record.cordonedLogDirs as Uuid[] } : {}),
      ...(record.machine !== null ? { machine: record.machine } : {}),
      ...(release !== null && !isSameRelease(release, broker.release) ? { release } : {}),
    };
    const lastChanges = new Map([...broker.lastChanges, ...changesFromRecord(record.lastChanges)]);
    const known = { ...broker, lastChanges };
    // Heartbeats change these offsets every second, and only the controller uses them. So the delta leaves them out.
    if (Object.keys(change).length === 0) this.#brokers.set(broker.id, known);
    else this.#change(known, change, delta);
  }

  registerController(
    record: MetadataRecordValue<'RegisterControllerRecord'>,
    delta: MetadataDelta | undefined,
  ): void {
    const controller: ControllerRegistration = {
      id: asNodeId(record.controllerId),
      incarnationId: record.incarnationId as Uuid,
      zkMigrationReady: record.zkMigrationReady,
      listeners: record.endPoints.map(endpoint => ({ ...endpoint })),
      features: featuresFromRecord(record.features),
      release: releaseFromRecord(record.release),
    };
    delta?.controllerChanged(controller.id, this.#controllers.get(controller.id), controller);
    this.#controllers.set(controller.id, controller);
  }

  unregisterController(
    record: MetadataRecordValue<'UnregisterControllerRecord'>,
    delta: MetadataDelta | undefined,
  ): void {
    const controller = this.#controllers.get(asNodeId(record.controllerId));
    assert(
      controller !== undefined,
      `a record unregisters controller ${record.controllerId}, which is not registered`,
    );
    delta?.controllerChanged(controller.id, controller, undefined);
    this.#controllers.delete(controller.id);
  }

  *records(metadataVersion: MetadataVersion): Iterable<MetadataRecord> {
    for (const broker of this.#brokers.values()) yield brokerToRecord(broker, metadataVersion);
    if (!hasControllerRegistrations(metadataVersion)) return;
    for (const controller of this.#controllers.values()) yield controllerToRecord(controller);
  }

  #broker(id: number, epoch: BrokerEpoch): BrokerRegistration {
    const broker = this.#brokers.get(asNodeId(id));
    assert(broker !== undefined, `a record changes broker ${id}, which is not registered`);
    assert(
      broker.epoch === epoch,
      `a record changes broker ${id} at epoch ${epoch}, but its epoch is ${broker.epoch}`,
    );
    return broker;
  }

  #change(before: BrokerRegistration, change: BrokerChange, delta: MetadataDelta | undefined): void {
    const after = { ...before, ...change };
    delta?.brokerChanged(before.id, before, after);
    this.#brokers.set(before.id, after);
  }
}
