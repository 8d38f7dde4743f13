/** Usage: PORT ADDRESS... Tests the port of all addresses without a pause, and prints each round's results. */
import { probePort } from '../../../../src/agent/evidence/port-test.ts';

const [port, ...addresses] = process.argv.slice(2);
const options = { awaitsServer: true, holdMs: 500 };

for (;;) {
  const states = await Promise.all(addresses.map((one) => probePort(one, Number(port), options)));
  console.log(states.join(' '));
}
