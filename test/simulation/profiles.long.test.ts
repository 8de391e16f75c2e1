import { testProfile } from './run_profile.ts';

testProfile('single', [2], 40);
testProfile('calm', [2], 10);
testProfile('mixed', [1, 7], 40);
testProfile('parallel', [1], 40);
testProfile('crashes', [1], 40);
testProfile('network', [1], 40);
testProfile('sick', [2, 5], 25);
testProfile('ailing', [1], 25);
testProfile('flips', [4], 30);
testProfile('producers', [1], 30);
testProfile('damage', [1], 30);
testProfile('large', [1], 15);
testProfile('undo', [1], 20);
// A group's coordinator has old metadata when the restore begins.
testProfile('undo', [9], 45);
testProfile('trims', [1], 20);
// A follower is killed while it deletes all its records, to continue at the start of its leader's log.
testProfile('trims', [14], 120);
// The other replicas leave the ISR before a broker that has lost its disk is fenced.
testProfile('stranded', [2, 7], 8);
testProfile('anytime', [1], 25);
testProfile('tables', [5], 60);
testProfile('recovery', [1], 10);
// The survivor's coordinator loads a decision whose markers are still missing.
testProfile('recovery', [2], 20);
testProfile('ruins', [2, 4], 10);
testProfile('tier', [1], 20);
testProfile('forks', [1, 2], 20);
testProfile('space', [1], 10);
testProfile('clocks', [1, 4], 25);
