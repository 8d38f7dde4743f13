/**
 * Runs in a thread of its own: answers whether a password is that of a bcrypt hash. It is JavaScript, so that a
 * thread can run it from the sources as well.
 */
import { parentPort, workerData } from 'node:worker_threads';
import { compareSync } from 'bcryptjs';

parentPort?.postMessage(compareSync(workerData.password, workerData.hash));
