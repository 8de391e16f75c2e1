import { testProfile } from '../simulation/run_profile.ts';

testProfile('divergence', [6], 36);
