import type { WorldNode } from './world_node.ts';

/** Whether these nodes are a majority of the voters, with the directories that they have now. */
export function hasMajority(core: readonly WorldNode[], controllers: readonly WorldNode[]): boolean {
  const newest = controllers
    .map(node => node.lastQuorum)
    .filter(quorum => quorum !== undefined)
    .map(quorum => quorum.status)
    .sort((left, right) => Number(right.logEndOffset - left.logEndOffset))[0];
  if (newest === undefined) return true;
  const { voters } = newest.voters;
  const inside = voters.filter(({ key }) =>
    core.some(({ id, directoryId }) => id === key.id && (key.directoryId ?? directoryId) === directoryId),
  );
  return inside.length > voters.length / 2;
}
