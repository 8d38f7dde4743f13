#!/usr/bin/env node
// kubectl runs this program for `kubectl quorum`. The command is `diagnose` unless the first argument names another.
if (!['diagnose', 'rollout', 'explain', 'version'].includes(process.argv[2] ?? ''))
  process.argv.splice(2, 0, 'diagnose');
await import('./main.ts');
