/** Addresses of servers in an operator's configuration. */
import { LogicalError } from "@strongroom/runtime";

/** An address without a scheme uses HTTPS. Throws `LogicalError`, which names the field and not its value. */
export function serverUrl(address: string, { field }: { readonly field: string }): URL {
  const text = address.includes("://") ? address : `https://${address}`;
  const url = URL.parse(text);
  if (url !== null && /^https?:$/.test(url.protocol) && url.username + url.password + url.search + url.hash === "")
    return url;
  throw new LogicalError(
    "invalid_field",
    `${field} must be a host or an http(s):// address, without a user or a query`,
  );
}
