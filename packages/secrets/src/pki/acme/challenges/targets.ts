/**
 * The addresses that a validation may connect to. Clients choose the names, so they must not reach the node itself or its
 * cloud's metadata service (CVE-2026-5052). The connection goes to the checked address, never to the name again.
 */
import { isIP } from "node:net";
import { Networks } from "@strongroom/runtime";
import type { AcmeSettings } from "../config-row.ts";
import { AcmeProblem } from "../problem.ts";
import type { Attempt } from "./challenge.ts";
import { addressesOf } from "./resolver.ts";

/** Private networks are not listed: the clients of a private authority are there. */
const EXCLUDED_BY_DEFAULT = [
  // Unspecified and loopback
  "0.0.0.0/8",
  "127.0.0.0/8",
  "::/96",
  // Link-local, also through NAT64
  "169.254.0.0/16",
  "fe80::/10",
  "64:ff9b::a9fe:0/112",
  // Multicast and broadcast
  "224.0.0.0/4",
  "255.255.255.255",
  "ff00::/8",
  // Services of clouds outside the link-local ranges
  "100.100.100.200",
  "168.63.129.16",
  "fd00:ec2::/32",
  "fd20:ce::254",
];
const MAX_ADDRESSES = 4;

export function isPermitted(address: string, settings: AcmeSettings): boolean {
  const isIn = (ranges: readonly string[]): boolean =>
    ranges.length > 0 && Networks.parse(ranges)?.admit(address) === true;
  const { challenge_permitted_ip_ranges: permitted, challenge_excluded_ip_ranges: excluded } = settings;
  if (isIn(excluded)) return false;
  return permitted.length > 0 ? isIn(permitted) : !isIn(EXCLUDED_BY_DEFAULT);
}

/** Calls `connect` with the permitted addresses of a host until it succeeds. Throws `AcmeProblem`, or the first error. */
export async function connectTo<T>(
  host: string,
  attempt: Attempt,
  connect: (address: string) => Promise<T>,
): Promise<T> {
  const addresses = isIP(host) === 0 ? await addressesOf(host, attempt) : [host];
  const permitted = addresses.filter((address) => isPermitted(address, attempt.settings));
  let failure: unknown;
  for (const address of permitted.slice(0, MAX_ADDRESSES)) {
    try {
      return await connect(address);
    } catch (error) {
      failure ??= error;
    }
  }
  throw (
    failure ??
    new AcmeProblem(
      "connection",
      `${host} has no address that may be validated: see challenge_permitted_ip_ranges in config/acme`,
    )
  );
}
