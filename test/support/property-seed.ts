import * as fc from 'fast-check';

// CI uses a fixed seed so that its results are repeatable. Other runs try new inputs each time.
if (process.env['CI'] === 'true') fc.configureGlobal({ seed: 1 });
