/**
 * Worker thread that compares a password with a bcrypt hash. This file is JavaScript so that the
 * worker also starts when the program runs from its TypeScript sources.
 */
import { parentPort, workerData } from 'node:worker_threads';
import { compareSync } from 'bcryptjs';

parentPort?.postMessage(compareSync(workerData.password, workerData.hash));
