/** The software of a node, as the node reported it. */
export interface NodeRelease {
  /** Never empty. */
  readonly version: string;
  /** Includes the names that only later releases know. */
  readonly capabilities: readonly string[];
}

/** @returns null if the tagged field was absent */
export function releaseFromRecord({ version, capabilities }: NodeRelease): NodeRelease | null {
  return version === '' ? null : { version, capabilities };
}

export function releaseToRecord(release: NodeRelease | null): { version: string; capabilities: string[] } {
  return { version: release?.version ?? '', capabilities: [...(release?.capabilities ?? [])] };
}

export function isSameRelease(release: NodeRelease, other: NodeRelease | null): boolean {
  return (
    release.version === other?.version &&
    release.capabilities.length === other.capabilities.length &&
    release.capabilities.every((name, index) => name === other.capabilities[index])
  );
}
