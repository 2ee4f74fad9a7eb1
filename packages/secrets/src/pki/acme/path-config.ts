/** `config/acme`. */
import { isIPv4, isIPv6 } from "node:net";
import { invalid, type PathDefinition, type RowReader, refused } from "@strongroom/logical";
import { Networks } from "@strongroom/runtime";
import { CLUSTER } from "../config/cluster.ts";
import { findIssuer } from "../issuers/issuer-row.ts";
import { ROLES } from "../roles/role-row.ts";
import { ACME_SETTINGS, type AcmeSettings, ensureNonceKey, FIELDS } from "./config-row.ts";
import { allowsRole, defaultRoleName } from "./directory.ts";

const EAB_POLICIES: readonly string[] = FIELDS.eab_policy.choices;

export const pathConfig: PathDefinition = ACME_SETTINGS.definePath({
  noun: "the settings of ACME",
  description: "Clients get certificates without a token, for the names that they prove to control.",
  onChange(after, context) {
    checkPolicies(after);
    checkNetwork(after);
    // A deleted role or issuer must not keep an operator from turning ACME off.
    if (after.enabled) checkReferences(context.storage, after);
    ensureNonceKey(context);
  },
});

function checkPolicies(settings: AcmeSettings): void {
  if (!EAB_POLICIES.includes(settings.eab_policy))
    throw invalid(`eab_policy must be one of ${EAB_POLICIES.join(", ")}`);
  if (!/^(?:forbid|sign-verbatim|role:.+)$/.test(settings.default_directory_policy))
    throw invalid("default_directory_policy must be sign-verbatim, role:NAME or forbid");
  if (settings.max_ttl === 0) throw invalid("max_ttl must be greater than zero");
  for (const name of ["allowed_issuers", "allowed_roles"] as const) {
    const list = settings[name];
    if (list.length === 0 || (list.length > 1 && list.includes("*")))
      throw invalid(`${name} must be either * or a list of names`);
  }
}

function checkNetwork(settings: AcmeSettings): void {
  const isPort = (port: number): boolean => port >= 1 && port <= 65_535;
  const [, v6 = "", v4 = "", port] = /^(?:\[([^%]+)\]|([\d.]+)):(\d+)$/.exec(settings.dns_resolver) ?? [];
  const isResolver = (isIPv4(v4) || isIPv6(v6)) && isPort(Number(port));
  if (settings.dns_resolver !== "" && !isResolver)
    throw invalid("dns_resolver must be an IP address and a port, such as 10.0.0.2:53");
  for (const name of ["http_challenge_port", "tls_alpn_challenge_port"] as const) {
    if (!isPort(settings[name])) throw invalid(`${name} must be from 1 to 65535`);
  }
  for (const name of ["challenge_permitted_ip_ranges", "challenge_excluded_ip_ranges"] as const) {
    if (Networks.parse(settings[name]) === undefined)
      throw invalid(`${name} must be addresses or blocks in CIDR notation`);
  }
}

function checkReferences(storage: RowReader, settings: AcmeSettings): void {
  if (CLUSTER.read(storage).path === "") throw refused("ACME needs the URL of this mount: set path in config/cluster");
  for (const name of settings.allowed_roles) if (name !== "*") ROLES.require(storage, name);
  const unknown = settings.allowed_issuers.find((name) => name !== "*" && findIssuer(storage, name) === undefined);
  if (unknown !== undefined) throw refused(`unknown issuer: ${unknown}`);
  const defaultRole = defaultRoleName(settings);
  if (defaultRole === undefined) return;
  ROLES.require(storage, defaultRole);
  if (!allowsRole(settings, defaultRole))
    throw refused("the role of default_directory_policy must be in allowed_roles");
}
