/** The IP addresses of this machine, for templates that select one. */
import { readFileSync } from "node:fs";
import { type NetworkInterfaceInfo, networkInterfaces } from "node:os";
import { orUndefined } from "@strongroom/runtime";

export interface LocalNetwork {
  readonly interfaces: Readonly<Record<string, readonly NetworkInterfaceInfo[] | undefined>>;
  /** The interface of the default route, if known. */
  readonly defaultInterface: string | undefined;
}

/** The networks of RFC 6890 in which machines have addresses. A machine behind NAT has no other one. */
export const PRIVATE_NETWORKS: readonly string[] = [
  "10.0.0.0/8",
  "100.64.0.0/10",
  "172.16.0.0/12",
  "192.168.0.0/16",
  "198.18.0.0/15",
  "fc00::/7",
];

export const LINK_LOCAL_NETWORKS: readonly string[] = ["169.254.0.0/16", "fe80::/10"];

/** Has only the interfaces that are up. */
export function localNetwork(): LocalNetwork {
  return { interfaces: networkInterfaces(), defaultInterface: defaultInterface() };
}

/** From Linux's table of IPv4 routes (interface, destination, …); undefined on other systems. */
function defaultInterface(): string | undefined {
  const rows = orUndefined(() => readFileSync("/proc/net/route", "utf8").split("\n")) ?? [];
  return rows.map((row) => row.split("\t")).find(([, destination]) => destination === "00000000")?.[0];
}
