/** An assignor that a member supports, with the member's metadata for it: the subscription of a consumer. */
export interface MemberProtocol {
  readonly name: string;
  readonly metadata: Buffer;
}

interface ClassicMemberOptions {
  readonly id: string;
  /** `group.instance.id` of a static member. */
  readonly instanceId: string | null;
  readonly clientId: string;
  readonly clientHost: string;
  readonly rebalanceTimeoutMs: number;
  readonly sessionTimeoutMs: number;
  readonly protocols: readonly MemberProtocol[];
  readonly assignment?: Buffer;
}

const EMPTY = Buffer.alloc(0);

/** A member of a classic group. Its buffers must not be views of a request. */
export class ClassicMember {
  readonly id: string;
  readonly instanceId: string | null;
  readonly clientId: string;
  readonly clientHost: string;
  rebalanceTimeoutMs: number;
  sessionTimeoutMs: number;
  /** In the order of the member's preference. */
  protocols: readonly MemberProtocol[];
  /** The assignment in the present generation; empty until the group's leader has sent it. */
  assignment: Buffer;
  /** Whether the member has never been part of a generation. Its session can end while its first join waits. */
  isNew = false;

  constructor(options: ClassicMemberOptions) {
    this.id = options.id;
    this.instanceId = options.instanceId;
    this.clientId = options.clientId;
    this.clientHost = options.clientHost;
    this.rebalanceTimeoutMs = options.rebalanceTimeoutMs;
    this.sessionTimeoutMs = options.sessionTimeoutMs;
    this.protocols = options.protocols;
    this.assignment = options.assignment ?? EMPTY;
  }

  /** The member's metadata for an assignor; empty if the member does not support it. */
  metadataOf(protocolName: string | undefined): Buffer {
    return this.protocols.find(({ name }) => name === protocolName)?.metadata ?? EMPTY;
  }

  /** Whether the member supports exactly these assignors, with the same metadata and order. */
  offers(protocols: readonly MemberProtocol[]): boolean {
    return (
      protocols.length === this.protocols.length &&
      protocols.every(({ name, metadata }, at) => {
        const own = this.protocols[at]!;
        return own.name === name && own.metadata.equals(metadata);
      })
    );
  }

  /** The candidate that the member prefers. It supports at least one of them. */
  vote(candidates: ReadonlySet<string>): string {
    return this.protocols.find(({ name }) => candidates.has(name))!.name;
  }
}
