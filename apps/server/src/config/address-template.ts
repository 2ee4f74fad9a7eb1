/**
 * The address templates of Vault's configuration (go-sockaddr), limited to those that select one address of this
 * machine: `{{ GetPrivateIP }}`, `{{ GetPublicIP }}` and `{{ GetInterfaceIP "eth0" }}`.
 */
import { ConfigError } from "@strongroom/hcl/config";
import { LINK_LOCAL_NETWORKS, type LocalNetwork, localNetwork, PRIVATE_NETWORKS } from "@strongroom/network";
import { Networks } from "@strongroom/runtime";

interface LocalAddress {
  readonly name: string;
  readonly address: string;
  readonly family: string;
}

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
  const first = (isWanted: (address: LocalAddress) => boolean) => candidates(network()).find(isWanted)?.address ?? "";
  if (named !== undefined) return first(({ name }) => name === named);
  if (expression === "GetPrivateIP") return first((address) => isIn(PRIVATE_NETWORKS, address));
  if (expression === "GetPublicIP") return first((address) => !isIn(PRIVATE_NETWORKS, address));
  return undefined;
}

/** The default interface first, and IPv4 before IPv6, as go-sockaddr sorts them. */
function candidates({ interfaces, defaultInterface }: LocalNetwork): readonly LocalAddress[] {
  const all = Object.entries(interfaces).flatMap(([name, addresses = []]) =>
    addresses.filter(({ internal }) => !internal).map(({ address, family }) => ({ name, address, family })),
  );
  const rank = ({ name, family }: LocalAddress) => (name === defaultInterface ? 0 : 2) + (family === "IPv4" ? 0 : 1);
  return all.filter((address) => !isIn(LINK_LOCAL_NETWORKS, address)).toSorted((a, b) => rank(a) - rank(b));
}

function isIn(networks: readonly string[], { address }: LocalAddress): boolean {
  return Networks.parse(networks)?.covers(address) === true;
}
