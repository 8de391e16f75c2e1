import { testProfile } from './run_profile.ts';

// Hung fsyncs of leaders, and a majority that dies.
testProfile('outages', [4, 6], 20);
