/** Addresses of servers in an operator's configuration. */
import { LogicalError } from "@strongroom/runtime";

/** An address without a scheme uses HTTPS. Throws `LogicalError`, which names the field and not its value. */
export function serverUrl(address: string, { field }: { readonly field: string }): URL {
  const text = address.includes("://") ? address : `https://${address}`;
  // The client library also runs this on releases of Node 20 that lack `URL.parse`.
  const url = URL.canParse(text) ? new URL(text) : null;
  if (url !== null && /^https?:$/.test(url.protocol) && url.username + url.password + url.search + url.hash === "")
    return url;
  throw new LogicalError(
    "invalid_field",
    `${field} must be a host or an http(s):// address, without a user or a query`,
  );
}
