/**
 * Removes the namespaces, servers and folders of lab runs whose processes no longer exist. A new workspace
 * does that first. It also takes over the signals of its process, so the qualification runs it as a program.
 */
import { getWorkspace } from '../lab/harness/workspace.ts';

getWorkspace();
