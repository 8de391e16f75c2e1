import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { test } from 'node:test';

const skip = spawnSync('python3', ['-V']).status !== 0 && 'Python is not installed';

const PROGRAM = `
import json, sys, types
from committed import Committed
committed = Committed(1)
for offset, outcome in json.loads(sys.argv[1]):
    committed.sent({0: offset})
    if outcome != "silence":
        answer = types.SimpleNamespace(partition=0, offset=offset, error=None)
        committed.answered(None if outcome == "ok" else types.SimpleNamespace(name=lambda: outcome), [answer])
print(committed.now(0))
`;

/** The lowest offset at which the chaos run lets a member begin after these commits. */
function lowestAfter(...commits: readonly [offset: number, outcome: string][]): number {
  const options = { cwd: new URL('../../chaos', import.meta.url), encoding: 'utf8' } as const;
  return Number(execFileSync('python3', ['-B', '-c', PROGRAM, JSON.stringify(commits)], options));
}

test('the chaos run demands the last acknowledged commit', { skip }, () => {
  assert.equal(lowestAfter([7, '_TIMED_OUT'], [8, 'ok'], [9, '_TIMED_OUT'], [10, 'silence']), 8);
});

test('the chaos run allows a lower commit that may have been written later', { skip }, () => {
  assert.equal(lowestAfter([8, 'ok'], [7, 'silence']), 7);
  assert.equal(lowestAfter([8, 'ok'], [7, 'NOT_COORDINATOR']), 7);
});

test('the chaos run does not excuse a commit that was refused', { skip }, () => {
  assert.equal(lowestAfter([8, 'ok'], [7, 'REBALANCE_IN_PROGRESS'], [6, 'UNKNOWN_MEMBER_ID']), 8);
});
