import { testStates } from './shared/outage-states.ts';

await testStates('fail');
