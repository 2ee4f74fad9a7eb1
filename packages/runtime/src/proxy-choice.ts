/**
 * Chooses the proxy for an address from `HTTPS_PROXY`, `HTTP_PROXY` and `NO_PROXY`, as Vault does. Node's own rules lack
 * networks and subdomains, so they would send internal calls to the proxy.
 */
import { BlockList, isIP } from "node:net";

const LOOPBACK = ["localhost", "127.0.0.0/8", "::1"];

/** The proxy could not be used, so the request was not sent. The message omits the proxy's URL, which may have a password. */
export class ProxyError extends Error {}

/** Undefined for a direct connection. Throws `ProxyError` for an invalid variable. */
export function proxyFor(url: URL, environment: Readonly<Record<string, string | undefined>>): URL | undefined {
  const variable = (name: string): string => environment[name] || environment[name.toLowerCase()] || "";
  const name = url.protocol === "https:" ? "HTTPS_PROXY" : "HTTP_PROXY";
  const address = variable(name);
  if (address === "") return undefined;
  const exceptions = [...LOOPBACK, ...variable("NO_PROXY").toLowerCase().split(",")];
  if (exceptions.some((exception) => covers(exception.trim(), url))) return undefined;
  const proxy = URL.parse(address.includes("://") ? address : `http://${address}`);
  if (proxy?.protocol === "http:" || proxy?.protocol === "https:") return proxy;
  throw new ProxyError(`${name} of the node is not an http or https URL`);
}

/** The host without the brackets of IPv6, and the port even if it is the default. */
export function endpointOf({ hostname, port, protocol }: URL): { readonly host: string; readonly port: number } {
  return { host: withoutBrackets(hostname), port: Number(port || (protocol === "https:" ? 443 : 80)) };
}

/** True for a name or an address of this machine, without the brackets of IPv6. */
export function isLoopback(host: string): boolean {
  return host === "localhost" || host === "::1" || (isIP(host) === 4 && host.startsWith("127."));
}

function covers(exception: string, url: URL): boolean {
  if (exception === "*") return true;
  const { host, port } = endpointOf(url);
  const [, pattern = exception, onlyPort = port] = /^([^:]+|\[.+\]):(\d+)$/.exec(exception) ?? [];
  if (pattern === "" || Number(onlyPort) !== port) return false;
  if (isIP(host) !== 0) return isInNetwork(host, { network: withoutBrackets(pattern) });
  const name = host.replace(/\.$/, "");
  return name === pattern || name.endsWith(`.${pattern.replace(/^\*?\./, "")}`);
}

/** `network` is an address with an optional prefix length. Other texts contain no address. */
function isInNetwork(address: string, { network }: { readonly network: string }): boolean {
  const [, base = "", prefix] = /^([^/]+)(?:\/(\d+))?$/.exec(network) ?? [];
  const width = isIP(base) === 4 ? 32 : 128;
  const bits = Number(prefix ?? width);
  if (isIP(base) === 0 || bits > width) return false;
  const familyOf = (ip: string) => (isIP(ip) === 4 ? "ipv4" : "ipv6");
  const list = new BlockList();
  list.addSubnet(base, bits, familyOf(base));
  return list.check(address, familyOf(address));
}

export function withoutBrackets(host: string): string {
  return host.replace(/^\[|\]$/g, "");
}
