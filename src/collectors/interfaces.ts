import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { cpus, loadavg, networkInterfaces } from 'node:os';
import { join } from 'node:path';
import type * as SystemInformation from 'systeminformation';
import type { InterfaceReport, NodeLoad } from '../model/report.ts';
import type { Address } from '../model/socket.ts';
import { readInterfaceCounters } from '../sockets/proc.ts';

/** What an interface is beside its counters, which change all the time. */
type InterfaceInfo = Pick<InterfaceReport, 'name' | 'addresses' | 'mtu' | 'state'>;

const NONE = { bytes: 0, errors: 0, drops: 0 };
const NO_TRAFFIC = { receive: NONE, transmit: NONE };

export function watchInterfaces(
  procRoot: string,
  list: typeof networkInterfaces = networkInterfaces,
  sysRoot = '/sys',
) {
  /** Kept, as they hardly ever change and listing them takes longer than a look does. */
  let listed: InterfaceInfo[] | null = null;

  function refresh(): InterfaceInfo[] {
    listed = Object.entries(list()).flatMap(([name, infos = []]) => {
      const addresses = infos.filter(({ internal }) => !internal).map(({ address }) => address);
      return addresses.length === 0 ? [] : [{ name, addresses, ...readDeviceInfo(sysRoot, name) }];
    });
    return listed;
  }

  /** Node asks for them by netlink, which may be denied: then the table's own addresses have to do. */
  function listOrEmpty(): InterfaceInfo[] {
    try {
      return listed ?? refresh();
    } catch {
      return [];
    }
  }

  return {
    /** Lists them anew; throws where they cannot be listed. */
    refresh,
    /** The pod's addresses as they were last listed, loopback left out; `null` where it has none, or they cannot be listed. */
    addresses(): readonly Address[] | null {
      const addresses = listOrEmpty().flatMap((entry) => entry.addresses);
      return addresses.length === 0 ? null : addresses;
    },
    /** Interfaces that hold a pod address, with their counters of this moment. */
    interfaces(): InterfaceReport[] {
      const counters = readInterfaceCounters(procRoot);
      return listOrEmpty().map((entry) => ({
        ...entry,
        ...(counters.get(entry.name) ?? NO_TRAFFIC),
      }));
    },
  };
}

/** MTU and state as sysfs has them (Documentation/ABI/testing/sysfs-class-net); not known where it is not mounted. */
function readDeviceInfo(sysRoot: string, name: string): Pick<InterfaceInfo, 'mtu' | 'state'> {
  const read = (file: string): string => {
    try {
      return readFileSync(join(sysRoot, 'class/net', name, file), 'latin1').trim();
    } catch {
      return '';
    }
  };
  const mtu = read('mtu');
  return {
    mtu: /^[1-9]\d{0,8}$/.test(mtu) ? Number(mtu) : null,
    state: read('operstate') || 'unknown',
  };
}

/**
 * Load and memory of the machine that the pod runs on; a container sees the machine's, not its own. The package's
 * `mem` reads one file. Its load comes from a shell, which the image does not have, so that figure is Node's.
 */
export async function readNodeLoad(): Promise<NodeLoad> {
  // The package's own module for memory: the whole of it would stay in memory, 1.6 MiB for one answer.
  const { mem }: Pick<typeof SystemInformation, 'mem'> = createRequire(import.meta.url)(
    'systeminformation/lib/memory.js',
  );
  const { available, total } = await mem();
  const [lastMinute = 0] = loadavg();
  return {
    load: lastMinute,
    cpus: cpus().length,
    availableBytes: available,
    memoryBytes: total,
  };
}
