import { readFileSync } from 'node:fs';
import { formatFinding } from '../../src/cli/shared/format-finding.ts';
import { formatEnsembleHealthLine } from '../../src/common/model/ensemble.ts';
import type { Report } from '../../src/common/model/report.ts';
import { formatRole } from '../../src/common/model/vocabulary.ts';
import { applyStyle, type TerminalFormat } from '../../src/common/util/terminal.ts';
import { wrapTextToWidth } from '../../src/common/util/text-layout.ts';
import { fillInPodName } from '../../src/page/pod-commands.ts';
import { findMainProblem } from '../../src/page/text.ts';
import type { Member } from './member.ts';
import { SCENARIOS, type Scenario } from './scenarios.ts';
import type { StandIn } from './stand-in.ts';

const FORMAT: TerminalFormat = {
  colour: process.stdout.isTTY === true && process.stdout.hasColors(),
  width: Math.min(process.stdout.columns || 100, 110),
};

function printLines(lines: readonly string[]): void {
  process.stdout.write(`\n${lines.join('\n')}\n`);
}

export function printText(text: string): void {
  printLines(wrapTextToWidth(text, FORMAT.width));
}

export function printIntroduction({ members }: StandIn): void {
  const names = members.map(({ name, address }) => `${name} (${address})`).join(', ');
  printText(
    `Three real sidecars watch ${names}. The servers and the mesh proxy are stand-ins: they open real sockets and answer status requests like ZooKeeper and Istio do, but they store and forward nothing. No result is recorded or scripted.`,
  );
}

export function printInstructions(
  url: string,
  memberName: string,
  others: readonly Member[],
): void {
  const pages = others.map(
    ({ name, address }) => `${name} at http://${address}:${new URL(url).port}/`,
  );
  printLines([
    `Open ${applyStyle(url, FORMAT, 'bold')} to see the status page of ${memberName}.`,
    `The other members are ${pages.join(' and ')}`,
    'To read the socket counts and the readiness, run these commands in a second terminal:',
    `  curl -s ${url}metrics | grep -E '^quorum_probe_sockets.*(listen|established)'`,
    `  curl -s ${url}readyz`,
    '',
    `Keys: ${SCENARIOS.map(({ name }, i) => `[${i + 1}] ${name}`).join('  ')}  [a] play all  [q] quit`,
  ]);
}

export function printHeading(scenario: Scenario): void {
  const heading = `── [${SCENARIOS.indexOf(scenario) + 1}] ${scenario.title} `;
  printLines([applyStyle(heading.padEnd(FORMAT.width, '─'), FORMAT, 'bold')]);
}

/** Prints the member's readiness, the state of the ensemble and the main finding. */
export function printReport(report: Report): void {
  const { ready, member, role, ensemble } = report;
  const finding = findMainProblem(report);
  const readiness = applyStyle(
    ready ? 'READY' : 'NOT READY',
    FORMAT,
    'bold',
    ready ? 'green' : 'red',
  );
  printLines([
    `${readiness}  ${member.name}, ${formatRole(role)}`,
    ...wrapTextToWidth(
      `Ensemble ${ensemble.verdict}: ${formatEnsembleHealthLine(ensemble, Date.now())}`,
      FORMAT.width,
    ),
    ...(finding === null
      ? []
      : formatFinding({ ...finding, remedy: fillInPodName(finding.remedy, report) }, FORMAT)),
  ]);
}

/** Calls `onKey` for each character on standard input. Returns a function that restores the terminal. */
export function listenForKeys(onKey: (key: string) => void): () => void {
  const { stdin } = process;
  // The kernel suspends a background job that reads from its terminal.
  if (stdin.isTTY && !isForegroundJob()) return () => {};
  if (stdin.isTTY) stdin.setRawMode(true);
  // Standard input is unreadable under nohup. The demo then runs without keys.
  stdin.on('error', () => {});
  stdin.setEncoding('utf8').on('data', (keys: string) => {
    for (const key of keys) onKey(key);
  });
  return () => {
    if (stdin.isTTY) stdin.setRawMode(false);
    stdin.destroy();
  };
}

/** Compares the process group with the terminal's foreground group, as described in proc_pid_stat(5). */
function isForegroundJob(): boolean {
  const stat = readFileSync('/proc/self/stat', 'utf8');
  const [_state, _parent, group, _session, _terminal, foregroundGroup] = stat
    .slice(stat.lastIndexOf(')') + 2)
    .split(' ');
  return group === foregroundGroup;
}
