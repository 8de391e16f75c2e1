/** The software of a node and what it was started with, as the node reported it. */
export interface NodeRelease {
  /** Never empty. */
  readonly version: string;
  /** Includes the names that only later releases know. */
  readonly capabilities: readonly string[];
  /** The defaults for topics in a broker's configuration (`effective_settings.ts`). Older releases report none. */
  readonly topicDefaults?: readonly { readonly name: string; readonly value: string }[] | null;
}

/** @returns null if the tagged field was absent */
export function releaseFromRecord(release: NodeRelease): NodeRelease | null {
  const { version, capabilities, topicDefaults } = release;
  if (version === '') return null;
  return topicDefaults ? { version, capabilities, topicDefaults } : { version, capabilities };
}

export function releaseToRecord(release: NodeRelease | null) {
  return {
    version: release?.version ?? '',
    capabilities: [...(release?.capabilities ?? [])],
    topicDefaults: release?.topicDefaults?.slice() ?? null,
  };
}

export function isSameRelease(release: NodeRelease, other: NodeRelease | null): boolean {
  return (
    other !== null && JSON.stringify(releaseToRecord(release)) === JSON.stringify(releaseToRecord(other))
  );
}
