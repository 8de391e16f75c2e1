import { testProfile } from '../simulation/run_profile.ts';

testProfile('backup', [2], 20);
