import { testProfile } from '../simulation/run_profile.ts';

testProfile('divergence', [6], 36);
testProfile('switches', [1], 3);
