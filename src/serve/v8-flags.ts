import { setFlagsFromString } from 'node:v8';

/**
 * Makes V8 collect garbage sooner, and turns off its baseline and mid-tier compilers. That saves about
 * 4 MiB in an idle sidecar, and more under load.
 *
 * Call this function after the start. With any of these flags, Node.js rejects the code cache of its
 * built-in modules and compiles each one from source.
 */
export function setMemorySavingFlags(): void {
  setFlagsFromString('--optimize-for-size --no-sparkplug --no-maglev');
}
