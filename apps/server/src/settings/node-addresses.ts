/**
 * A node's listening addresses, and the addresses at which others reach it; the latter are derived from the former
 * unless they are configured.
 */
import { hostname, networkInterfaces } from "node:os";
import { formatHostPort, type HostPort, isWildcardHost } from "@strongroom/cluster/node";
import { withoutBrackets } from "@strongroom/runtime";
import type { ListenerConfig, ServerConfig } from "../config/index.ts";
import { SettingsError } from "./settings-error.ts";

export interface NodeAddresses {
  /** The address of the API, with scheme. */
  readonly apiAddress: string;
  /** The host of `apiAddress`, an IPv6 address in brackets. */
  readonly apiHost: string;
  /** `host:port` for peers. */
  readonly clusterAddress: string;
  readonly clusterListen: HostPort;
}

/** Returns the addresses that the node advertises. Throws `SettingsError` for unusable addresses. */
export function nodeAddresses(config: ServerConfig, first: ListenerConfig): NodeAddresses {
  const advertised = isWildcardHost(first.host) ? hostname() : first.host;
  const scheme = first.tls === "disabled" ? "http" : "https";
  const apiAddress = config.apiAddress ?? `${scheme}://${formatHostPort({ host: advertised, port: first.port })}`;
  const apiHost = new URL(apiAddress).hostname;
  requireHost("api_addr", apiAddress, apiHost);
  const listen =
    first.clusterAddress === undefined
      ? { host: first.host, port: first.port + 1 }
      : parse("cluster_address", first.clusterAddress);
  const port = listen.port ?? first.port + 1;
  const isBoundToOne = first.clusterAddress !== undefined && !isWildcardHost(listen.host);
  const derived = formatHostPort({ host: isBoundToOne ? listen.host : withoutBrackets(apiHost), port });
  return {
    apiAddress,
    apiHost,
    clusterAddress: config.clusterAddress === undefined ? derived : announced(config.clusterAddress, port),
    clusterListen: { host: listenHost(listen.host), port },
  };
}

/** An empty host means all interfaces, IPv6 and IPv4; on a machine without IPv6, only IPv4. */
export function listenHost(host: string): string {
  if (host !== "") return host;
  const hasIpv6 = Object.values(networkInterfaces()).some((all) => all?.some(({ family }) => family === "IPv6"));
  return hasIpv6 ? "::" : "0.0.0.0";
}

function announced(text: string, defaultPort: number): string {
  const { host, port = defaultPort } = parse("cluster_addr", text.replace(/^https?:\/\//, "").replace(/\/$/, ""));
  requireHost("cluster_addr", text, host);
  return formatHostPort({ host, port });
}

/** Peers that connect to such an address would reach themselves. */
function requireHost(key: string, text: string, host: string): void {
  if (!isWildcardHost(withoutBrackets(host))) return;
  throw new SettingsError(
    `${key} is ${JSON.stringify(text)}, which means all interfaces, so other nodes cannot use it: set the host at which they reach this node`,
  );
}

function parse(key: string, address: string): { readonly host: string; readonly port: number | undefined } {
  const match = /^(?:\[([0-9a-fA-F:.]+(?:%\w+)?)\]|([\w.-]*))(?::(\d{1,5}))?$/.exec(address);
  const port = match?.[3] === undefined ? undefined : Number(match[3]);
  if (match === null || address === "" || (port ?? 0) > 65_535)
    throw new SettingsError(
      `${key} ${JSON.stringify(address)} is not host:port, such as 10.0.0.1:8201 or [fd00::1]:8201`,
    );
  return { host: match[1] ?? match[2] ?? "", port };
}
