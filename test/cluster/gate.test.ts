// The commands in README.md that keep a node running use this path. run.ts does not load this file.
import './scenarios/gate.test.ts';
