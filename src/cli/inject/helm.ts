import { closeSync, constants, openSync, writeFileSync } from 'node:fs';

/**
 * Shows messages to the user of Helm, which discards a post-renderer's standard error. On Linux they
 * go to Helm's own standard error, which also reaches CI logs. Elsewhere they go to the terminal.
 */
export function writeToHelmConsole(text: string): void {
  for (const path of [`/proc/${process.ppid}/fd/2`, '/dev/tty']) {
    try {
      const descriptor = openSync(path, constants.O_WRONLY | constants.O_APPEND);
      writeFileSync(descriptor, text);
      closeSync(descriptor);
      return;
    } catch {
      // Ignore the error and try the next destination. Writing fails if the system has no /proc, if
      // Helm's standard error is a socket, or if there is no terminal.
    }
  }
}
