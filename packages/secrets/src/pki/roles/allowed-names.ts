/** Decides which names a role allows. Names from a request's fields and from a CSR pass the same checks. */

import { checkMatchCost, matchesGlob, type RequestContext, refused } from "@strongroom/logical";
import { Networks } from "@strongroom/runtime";
import { type AltNames, canonicalName, isHostname, type OtherName, parseOtherName } from "@strongroom/x509";
import { Domains } from "../../common/domains.ts";
import type { Role } from "./role-row.ts";

/** The attributes of a subject that a client chooses. */
export interface ChosenSubject {
  readonly common_name: string;
  readonly serial_number: string;
  readonly user_ids: readonly string[];
}

interface AllowedDomains {
  readonly domains: Domains;
  readonly globs: readonly string[];
}

const LOCAL_DOMAINS = new Domains(["localhost", "localdomain"]);
const DOMAINS_BY_ROLE = new WeakMap<Role, AllowedDomains>();
const NAME_SETTINGS = [
  "enforce_hostnames",
  "allow_wildcard_certificates",
  "allow_bare_domains",
  "allow_subdomains",
  "allow_localhost",
] as const;

/** The role with the values of the caller's identity. An entry whose template has no value allows nothing. */
export function withIdentity(role: Role, { renderIdentity }: Pick<RequestContext, "renderIdentity">): Role {
  if (!role.allowed_domains_template && !role.allowed_uri_sans_template) return role;
  const render = (entries: readonly string[]): string[] =>
    entries.flatMap((entry) => (entry.includes("{{") ? (renderIdentity?.(entry) ?? []) : entry));
  return {
    ...role,
    ...(role.allowed_domains_template && { allowed_domains: render(role.allowed_domains) }),
    ...(role.allowed_uri_sans_template && { allowed_uri_sans: render(role.allowed_uri_sans) }),
  };
}

/** Throws `LogicalError` for the first attribute that the role forbids. */
export function checkSubject(role: Role, { common_name, serial_number, user_ids }: ChosenSubject): void {
  if (common_name !== "") checkNames("common name", [common_name], role, allowsCommonName);
  else if (role.require_cn) {
    throw refused("the role has require_cn: give common_name, or a CSR with one if the role has use_csr_common_name");
  }
  if (serial_number !== "")
    checkEach("serial_number", [serial_number], (text) => matchesAny(role.allowed_serial_numbers, text));
  checkMatchCost(role.allowed_user_ids, user_ids);
  const userId = user_ids.find((id) => !matchesAny(role.allowed_user_ids, id));
  // Clients compare this text, which differs from the others by a word.
  if (userId !== undefined) throw refused(`user_id ${userId} is not allowed by this role`);
}

/** Throws `LogicalError` for the first name that the role forbids. */
export function checkAltNames(role: Role, { dns, emails, ips, uris, others }: AltNames): void {
  checkMatchCost(domainsOf(role).globs, [...dns, ...emails]);
  checkMatchCost(role.allowed_ip_sans_cidr, ips);
  checkMatchCost(role.allowed_uri_sans, uris);
  checkMatchCost(
    role.allowed_other_sans,
    others.map(({ value }) => value),
  );
  checkNames("subject alternate name", dns, role, (rules, name) => !name.includes("@") && allowsName(rules, name));
  checkNames("email address", emails, role, (rules, name) => name.includes("@") && allowsName(rules, name));
  if (ips.length > 0 && !role.allow_ip_sans) throw refused("the role forbids IP addresses: its allow_ip_sans is false");
  const networks = ips.length === 0 ? undefined : Networks.parse(role.allowed_ip_sans_cidr);
  const address = ips.find((each) => networks?.admit(each) !== true);
  if (address !== undefined)
    throw refused(`IP address ${address} not allowed by this role: add its network to allowed_ip_sans_cidr`);
  if (uris.length > 0 && role.allowed_uri_sans.length === 0)
    throw refused("the role forbids URIs: its allowed_uri_sans is empty");
  checkEach("URI", uris, (uri) => matchesAny(role.allowed_uri_sans, uri));
  const other = others.find((name) => !allowsOtherName(role, name));
  if (other !== undefined) throw refused(`other SAN ${other.value} not allowed for OID ${other.oid} by this role`);
}

/** Returns whether the role allows a host name, a wildcard or an email address. */
export function allowsName(role: Role, given: string): boolean {
  const name = canonicalName(given);
  const host = name.slice(name.indexOf("@") + 1);
  if (host.includes("@") || name.startsWith("@")) return false;
  if (host.includes("*") && !(role.allow_wildcard_certificates && /^[^.*@]*\*[^*@]*$/.test(name))) return false;
  if (role.enforce_hostnames && !isHostname(host)) return false;
  if (role.allow_any_name) return true;
  const admits = (domains: Domains): boolean => role.allow_subdomains && domains.hasParentOf(host);
  if (role.allow_localhost && (LOCAL_DOMAINS.has(host) || admits(LOCAL_DOMAINS))) return true;
  const { domains, globs } = domainsOf(role);
  if (role.allow_bare_domains && (domains.has(name) || domains.has(host))) return true;
  return admits(domains) || matchesAny(globs, name);
}

function domainsOf(role: Role): AllowedDomains {
  return DOMAINS_BY_ROLE.getOrInsertComputed(role, () => {
    const names = role.allowed_domains.map(canonicalName).filter((name) => name !== "");
    const globs = role.allow_glob_domains ? names.filter((name) => name.includes("*")) : [];
    return { domains: new Domains(names), globs };
  });
}

export function allowsAddress(role: Role, address: string): boolean {
  return role.allow_ip_sans && Networks.parse(role.allowed_ip_sans_cidr)?.admit(address) === true;
}

function allowsCommonName(role: Role, name: string): boolean {
  if (role.cn_validations.includes("disabled")) return true;
  if (!role.cn_validations.includes(name.includes("@") ? "email" : "hostname")) return false;
  // Such a role takes any text, also one that is no email address although it has an @.
  return (role.allow_any_name && !role.enforce_hostnames && !name.includes("*")) || allowsName(role, name);
}

function allowsOtherName(role: Role, { oid, value }: OtherName): boolean {
  if (/\p{Cc}/u.test(value)) return false;
  return role.allowed_other_sans.some((entry) => {
    if (entry === "*") return true;
    const allowed = parseOtherName(entry);
    return allowed.oid === oid && matchesGlob(allowed.value, value);
  });
}

/** Names the setting that forbids a name, if changing that one alone would allow it. */
function checkNames(noun: string, names: readonly string[], role: Role, allows: typeof allowsName): void {
  const forbidden = names.find((name) => !allows(role, name));
  if (forbidden === undefined) return;
  const setting = NAME_SETTINGS.find((name) => allows({ ...role, [name]: !role[name] }, forbidden));
  const reason = setting === undefined ? "" : `: its ${setting} is ${role[setting]}`;
  throw refused(`${noun} ${forbidden} not allowed by this role${reason}`);
}

function checkEach(noun: string, names: readonly string[], isAllowed: (name: string) => boolean): void {
  const forbidden = names.find((name) => !isAllowed(name));
  if (forbidden !== undefined) throw refused(`${noun} ${forbidden} not allowed by this role`);
}

function matchesAny(globs: readonly string[], text: string): boolean {
  return globs.some((glob) => matchesGlob(glob, text));
}
