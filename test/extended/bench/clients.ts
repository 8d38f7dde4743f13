/**
 * `clients.ts INTERVAL_MS ADDRESS…` periodically opens a session with each ZooKeeper server, reads one
 * znode and closes the session. Each session costs the ensemble two commits.
 */
import { SERVER_REQUEST_LIMITS } from '../../../src/common/io/bounded.ts';
import { openSession } from '../../../src/systems/zookeeper/status/config-node.ts';
import { untilStdinEnds } from '../../support/programs.ts';

const [intervalMs, ...addresses] = process.argv.slice(2);
setInterval(() => {
  for (const host of addresses) {
    openSession({ ...SERVER_REQUEST_LIMITS, host, port: 2181 }, 4_000)
      .then((session) => session.readConfig().finally(session.close))
      .catch((error) => process.stderr.write(`${host}: ${error.message}\n`));
  }
}, Number(intervalMs));
await untilStdinEnds();
process.exit(0);
