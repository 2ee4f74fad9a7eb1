/** The hosts for which a role issues one-time passwords. */
import { isIP } from "node:net";
import { commaSeparated, LogicalError, type RowReader } from "@strongroom/logical";
import { Networks } from "@strongroom/runtime";
import type { OtpRole } from "./role-row.ts";
import { readZeroAddressRoles } from "./zero-address-row.ts";

/** Validates an IP address. Throws `LogicalError` for an invalid one. */
export function checkAddress(ip: string): string {
  if (ip === "") throw new LogicalError("invalid_request", "Missing ip");
  if (isIP(ip) === 0) throw new LogicalError("invalid_request", `Invalid IP ${JSON.stringify(ip)}`);
  return ip;
}

export function servesAddress(storage: RowReader, name: string, role: OtpRole, ip: string): boolean {
  if (readZeroAddressRoles(storage).includes(name)) return true;
  return isIn(role.cidr_list, ip) && !isIn(role.exclude_cidr_list, ip);
}

function isIn(list: string, ip: string): boolean {
  const networks = commaSeparated(list);
  return networks.length > 0 && Networks.parse(networks)?.admit(ip) === true;
}
