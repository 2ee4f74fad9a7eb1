/** The addresses of a provider in a mount's settings, and the credentials that may be sent to them. */
import { invalidField, refused, refusedField } from "@strongroom/logical";
import { isLinkLocal } from "@strongroom/network";
import { endpointOf, trimEnd } from "@strongroom/runtime";
import { serverUrl } from "../../server-url.ts";
import type { CallingMount } from "./per-mount.ts";

/** Returns the address with its scheme, and without a slash at the end. Throws `LogicalError`. */
export function checkedAddress(address: string, field: string): string {
  const url = serverUrl(address, { field });
  if (isLinkLocal(endpointOf(url).host)) throw invalidField(`${field} cannot be a link-local address`);
  return trimEnd(url.href, "/");
}

/** An operator who cannot read a stored credential must not be able to send it to a server of their own. */
export function addressChanged(credential: string): Error {
  return refusedField(`the stored ${credential} cannot be used with other addresses: give ${credential} again`);
}

/**
 * Throws `LogicalError` unless the mount may send the node's token to `addresses`. That token also opens the key service of
 * the seal, so only the provider's own hosts and this machine receive it.
 */
export function checkNodeCredentials(
  mount: CallingMount,
  use: { readonly field: string; readonly addresses: readonly string[]; isProvider(host: string): boolean },
): void {
  if (mount.mayUseNodeCredentials !== true)
    throw refused(`configure ${use.field}: this mount may not use the node's credentials`);
  for (const { protocol, hostname } of use.addresses.map((address) => new URL(address))) {
    if (hostname !== "127.0.0.1" && !(protocol === "https:" && use.isProvider(hostname)))
      throw refused(`configure ${use.field}: the node's credentials are not sent to ${hostname}`);
  }
}
