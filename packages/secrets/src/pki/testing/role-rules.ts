/** A model of the names that a role allows, as the manual describes them. It works on labels and shares no code with the engine. */
import type { Role } from "../roles/role-row.ts";

/** The contents of a certificate that a client can influence. */
export interface Contents {
  readonly commonName: string;
  readonly serialNumber: string;
  readonly userIds: readonly string[];
  /** Host names and email addresses. */
  readonly names: readonly string[];
  readonly ips: readonly string[];
  readonly uris: readonly string[];
  /** As `<oid>;UTF8:<value>`. */
  readonly others: readonly string[];
}

export function roleAllows(role: Role, contents: Contents): boolean {
  const listed = (globs: readonly string[]) => (text: string) => globs.some((glob) => matches(glob, text));
  return (
    commonNameAllowed(role, contents.commonName) &&
    (contents.serialNumber === "" || listed(role.allowed_serial_numbers)(contents.serialNumber)) &&
    contents.userIds.every(listed(role.allowed_user_ids)) &&
    contents.names.every((name) => nameAllowed(role, name.toLowerCase())) &&
    contents.ips.every((ip) => addressAllowed(role, ip)) &&
    contents.uris.every(listed(role.allowed_uri_sans)) &&
    contents.others.every(listed(role.allowed_other_sans))
  );
}

export function isValidHost(host: string): boolean {
  const isLabel = (label: string): boolean =>
    /^[a-z0-9*-]+$/i.test(label) && !label.startsWith("-") && !label.endsWith("-");
  return host.split(".").every(isLabel) && wildcardIsWellPlaced(host);
}

function commonNameAllowed(role: Role, name: string): boolean {
  if (name === "") return !role.require_cn;
  if (role.cn_validations[0] === "disabled") return true;
  if (name.includes("@") && !role.cn_validations.includes("email")) return false;
  if (!name.includes("@") && !role.cn_validations.includes("hostname")) return false;
  if (role.allow_any_name && !role.enforce_hostnames && !name.includes("*")) return true;
  return nameAllowed(role, name.toLowerCase());
}

function nameAllowed(role: Role, name: string): boolean {
  const parts = name.split("@");
  const host = parts.at(-1) ?? "";
  if (parts.length > 2) return false;
  if (host.includes("*") && (parts.length === 2 || !role.allow_wildcard_certificates || !wildcardIsWellPlaced(host)))
    return false;
  if (role.enforce_hostnames && !isValidHost(host)) return false;
  const labels = host.split(".");
  const parents = labels.slice(1).map((_, i) => labels.slice(i + 1).join("."));
  const domains = role.allowed_domains.map((domain) => domain.toLowerCase());
  const local = role.allow_localhost ? ["localhost", "localdomain"] : [];
  return (
    role.allow_any_name ||
    local.includes(host) ||
    (role.allow_bare_domains && (domains.includes(host) || domains.includes(name))) ||
    (role.allow_subdomains && parents.some((parent) => domains.includes(parent) || local.includes(parent))) ||
    (role.allow_glob_domains && domains.some((domain) => domain.includes("*") && matches(domain, name)))
  );
}

function wildcardIsWellPlaced(host: string): boolean {
  return host.split(".").every((label, i) => label.split("*").length <= (i === 0 ? 2 : 1));
}

/** IPv4 only. */
function addressAllowed(role: Role, ip: string): boolean {
  const binary = (address: string): string =>
    address
      .split(".")
      .map((byte) => Number(byte).toString(2).padStart(8, "0"))
      .join("");
  const prefixes = role.allowed_ip_sans_cidr
    .map((block) => block.split("/"))
    .map(([base = "", size]) => binary(base).slice(0, Number(size)));
  return role.allow_ip_sans && (prefixes.length === 0 || prefixes.some((prefix) => binary(ip).startsWith(prefix)));
}

function matches(glob: string, text: string): boolean {
  return new RegExp(`^${glob.replaceAll(".", "\\.").replaceAll("*", ".*")}$`).test(text);
}
