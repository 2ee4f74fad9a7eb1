/** What the connection strings of all drivers have in common. */
import { isIP } from "node:net";
import { LogicalError } from "@strongroom/logical";
import type { ConnectionSettings } from "../driver.ts";

export interface HostAndPort {
  readonly host: string;
  readonly port: number;
}

/** Shown in place of a password. */
export const HIDDEN = "xxxxx";

const PLACEHOLDER = /^'?\{\{\s*password\s*\}\}'?$/;
const LOOPBACK: ReadonlySet<string> = new Set(["127.0.0.1", "::1"]);

/** Hides a password that is written out, and keeps its placeholder. */
export function hidePassword(password: string): string {
  return password === "" || PLACEHOLDER.test(password) ? password : HIDDEN;
}

/** Hides the password in `user:password`. */
export function hideInLogin(login: string): string {
  const colon = login.indexOf(":");
  return colon < 0 ? login : login.slice(0, colon + 1) + hidePassword(login.slice(colon + 1));
}

/** Whether a parameter may hold a password, also under a name that only another client library knows. */
export function isPasswordParameter(name: string): boolean {
  return /(?:password|passwd|pwd|pass|secret)$/i.test(name);
}

/** Hides the passwords in `name=value&name=value`. */
export function hideInQuery(query: string): string {
  const hide = (pair: string): string => {
    const equals = pair.indexOf("=");
    const isSecret = equals > 0 && isPasswordParameter(decodeUrlPart(pair.slice(0, equals)));
    return isSecret ? pair.slice(0, equals + 1) + hidePassword(pair.slice(equals + 1)) : pair;
  };
  return query.split("&").map(hide).join("&");
}

/** Throws `LogicalError` unless the text is a host name or an IP address. */
export function checkHost(host: string): void {
  if (!isHost(host)) throw invalidUrl("it has an invalid host");
}

/** Reads `host`, `host:port`, an IPv6 address or `[address]:port`. Returns undefined for any other text. */
export function readHostAndPort(text: string, defaultPort: number): HostAndPort | undefined {
  const [, bracketed, plain, digits] = /^(?:\[([^\]]*)\]|([^:]*))(?::(\d{1,5}))?$/.exec(text) ?? [];
  const [host, port] = [bracketed ?? plain ?? text, Number(digits ?? defaultPort)];
  return isHost(host) && port >= 1 && port <= 65_535 ? { host, port } : undefined;
}

function isHost(host: string): boolean {
  return isIP(host) !== 0 || /^[\p{L}\p{N}_.-]+$/u.test(host);
}

/** Throws `LogicalError` for a tenant's mount: a server may trust a Unix socket's peer, which is the node's system user. */
export function checkSocket({ mayUseNodeCredentials }: ConnectionSettings): void {
  if (mayUseNodeCredentials === true) return;
  throw invalidUrl("only mounts of the root namespace can use a Unix socket: give a host and a port");
}

/** Returns one spelling of a server's address, for comparisons. */
export function serverName({ host, port }: HostAndPort): string {
  const name = host.startsWith("/") ? host : host.toLowerCase().replace(/\.$/, "");
  return `${LOOPBACK.has(name) ? "localhost" : name}:${port}`;
}

/** Decodes percent escapes. Throws `LogicalError`. */
export function decodeUrlPart(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch {
    throw invalidUrl("a % in it is not followed by two hexadecimal digits");
  }
}

/** The reason never quotes the string, which may contain a password. */
export function invalidUrl(reason: string): LogicalError {
  return new LogicalError("invalid_field", `the connection_url is invalid: ${reason}`);
}
