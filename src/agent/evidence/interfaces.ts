import { readFileSync } from 'node:fs';
import { networkInterfaces } from 'node:os';
import { join } from 'node:path';
import type { InterfaceReport } from '../../common/model/report.ts';
import type { Address } from '../../common/model/socket.ts';
import { memoizeLast } from '../../common/util/pure/collections.ts';
import { readInterfaceCounters } from '../sockets/proc.ts';

/** A network interface without its traffic counters. */
type InterfaceInfo = Pick<InterfaceReport, 'name' | 'addresses' | 'mtu' | 'state'>;

const NONE = { bytes: 0, errors: 0, drops: 0 };
const NO_TRAFFIC = { receive: NONE, transmit: NONE };

const listAddresses = memoizeLast(
  (entries: readonly InterfaceInfo[]): readonly Address[] | null => {
    const addresses = entries.flatMap((entry) => entry.addresses);
    return addresses.length === 0 ? null : addresses;
  },
);

export function watchNetworkInterfaces(
  procRoot: string,
  list: typeof networkInterfaces = networkInterfaces,
  sysRoot = '/sys',
) {
  /**
   * The pod's network interfaces. They are cached because they rarely change, and listing them
   * costs more than reading the TCP sockets.
   */
  let listed: InterfaceInfo[] | null = null;

  function refresh(): InterfaceInfo[] {
    listed = Object.entries(list()).flatMap(([name, infos = []]) => {
      const addresses = infos.filter(({ internal }) => !internal).map(({ address }) => address);
      return addresses.length === 0 ? [] : [{ name, addresses, ...readDeviceInfo(sysRoot, name) }];
    });
    return listed;
  }

  /**
   * Returns the network interfaces, or an empty list if the container may not use netlink, which
   * Node.js needs to list them. The pod's addresses are then derived from its TCP sockets.
   */
  function listOrEmpty(): InterfaceInfo[] {
    try {
      return listed ?? refresh();
    } catch {
      return [];
    }
  }

  return {
    /** Lists the interfaces again. Throws if they cannot be listed. */
    refresh,
    /** Returns the pod's addresses without loopback, or null if none are known. */
    addresses: () => listAddresses(listOrEmpty()),
    /**
     * Returns the pod's network interfaces except loopback, with their byte, error and drop
     * counters.
     */
    interfaces(): InterfaceReport[] {
      const counters = readInterfaceCounters(procRoot);
      return listOrEmpty().map((entry) => ({
        ...entry,
        ...(counters.get(entry.name) ?? NO_TRAFFIC),
      }));
    },
  };
}

/**
 * Reads the MTU and the state from sysfs, if it is mounted
 * (Documentation/ABI/testing/sysfs-class-net).
 */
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
