/**
 * The address templates of Vault's configuration (go-sockaddr), limited to those that select one address of this
 * machine: `{{ GetPrivateIP }}`, `{{ GetPublicIP }}` and `{{ GetInterfaceIP "eth0" }}`.
 */
import { readFileSync } from "node:fs";
import { BlockList } from "node:net";
import { type NetworkInterfaceInfo, networkInterfaces } from "node:os";
import { ConfigError } from "@strongroom/hcl/config";

/** The network data that templates select from. */
export interface LocalNetwork {
  readonly interfaces: Readonly<Record<string, readonly NetworkInterfaceInfo[] | undefined>>;
  /** The interface of the default route, if known. */
  readonly defaultInterface: string | undefined;
}

interface LocalAddress {
  readonly name: string;
  readonly address: string;
  readonly family: string;
}

/** RFC 6890, limited to addresses that machines have: a machine behind NAT has no public one. */
const PRIVATE = new BlockList();
for (const [net, prefix] of [
  ["10.0.0.0", 8],
  ["100.64.0.0", 10],
  ["172.16.0.0", 12],
  ["192.168.0.0", 16],
  ["198.18.0.0", 15],
] as const)
  PRIVATE.addSubnet(net, prefix, "ipv4");
PRIVATE.addSubnet("fc00::", 7, "ipv6");

const LINK_LOCAL = new BlockList();
LINK_LOCAL.addSubnet("169.254.0.0", 16, "ipv4");
LINK_LOCAL.addSubnet("fe80::", 10, "ipv6");

/**
 * Replaces the templates in the value of `key`. Throws `ConfigError` for an unknown template, and for one without a
 * matching address.
 */
export function expandAddress(key: string, text: string, network: () => LocalNetwork = localNetwork): string {
  return text.replace(/(\[?)\{\{([^{}]*)\}\}/g, (template, bracket: string, expression: string) => {
    const address = evaluate(expression.trim(), network);
    if (address === undefined)
      throw new ConfigError(
        `${key} contains the unsupported template ${template}: use {{ GetPrivateIP }}, {{ GetPublicIP }} or {{ GetInterfaceIP "eth0" }}, or an address`,
      );
    if (address === "")
      throw new ConfigError(
        `this machine has no address for the template ${template} in ${key}: use an address instead`,
      );
    return bracket === "" && address.includes(":") ? `[${address}]` : `${bracket}${address}`;
  });
}

/** Undefined for an unknown expression, empty if no address matches. */
function evaluate(expression: string, network: () => LocalNetwork): string | undefined {
  const named = /^GetInterfaceIP\s+["`]([^"`]+)["`]$/.exec(expression)?.[1];
  const wanted: ((address: LocalAddress) => boolean) | undefined =
    named !== undefined
      ? ({ name }) => name === named
      : expression === "GetPrivateIP"
        ? (address) => isIn(PRIVATE, address)
        : expression === "GetPublicIP"
          ? (address) => !isIn(PRIVATE, address)
          : undefined;
  return wanted === undefined ? undefined : (candidates(network()).find(wanted)?.address ?? "");
}

/** The default interface first, and IPv4 before IPv6, as go-sockaddr sorts them. */
function candidates({ interfaces, defaultInterface }: LocalNetwork): readonly LocalAddress[] {
  const all = Object.entries(interfaces).flatMap(([name, addresses = []]) =>
    addresses.filter(({ internal }) => !internal).map(({ address, family }) => ({ name, address, family })),
  );
  const rank = ({ name, family }: LocalAddress) => (name === defaultInterface ? 0 : 2) + (family === "IPv4" ? 0 : 1);
  return all.filter((address) => !isIn(LINK_LOCAL, address)).toSorted((a, b) => rank(a) - rank(b));
}

function isIn(list: BlockList, { address, family }: LocalAddress): boolean {
  return list.check(address, family === "IPv4" ? "ipv4" : "ipv6");
}

function localNetwork(): LocalNetwork {
  return { interfaces: networkInterfaces(), defaultInterface: defaultInterface() };
}

/** From Linux's table of IPv4 routes (interface, destination, …); undefined on other systems. */
function defaultInterface(): string | undefined {
  try {
    const rows = readFileSync("/proc/net/route", "utf8").split("\n");
    return rows.map((row) => row.split("\t")).find(([, destination]) => destination === "00000000")?.[0];
  } catch {
    return undefined;
  }
}
