/**
 * Returns a client's address from its socket, with IPv4 addresses in their own form instead of the IPv6 form that
 * dual-stack listeners report (RFC 4291 §2.5.5.2).
 */
export function clientAddress(address: string | undefined): string {
  if (address?.startsWith("::") !== true) return address ?? "";
  return address.replace(/^::ffff:(?=\d+\.\d+\.\d+\.\d+$)/i, "");
}
