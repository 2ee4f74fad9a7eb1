/** The settings that give a copy the behaviour which Vault and OpenBao have without any setting. */
import { admitsStrangers, bindsNoOwner } from "@strongroom/logical";
import type { PacedApi } from "../paced-api.ts";
import { type Body, type Kind, type Place, strings } from "./kind.ts";
import { isSet } from "./settings.ts";

/** They match the users and groups of a token to their aliases in any case. */
export async function caseOfAliases(api: PacedApi): Promise<Body> {
  return (await api.isStrongroom()) ? {} : { aliases_ignore_case: true };
}

/** They keep as many versions of a secret as the greater of its own and its mount's `max_versions` says. */
export async function limitOfVersions(api: PacedApi): Promise<Body> {
  return (await api.isStrongroom()) ? {} : { greater_max_versions_wins: true };
}

/** Their MFA enforcements cover the namespaces below. */
export async function reachOfEnforcement(api: PacedApi, { namespace }: Place): Promise<Body> {
  if (await api.isStrongroom()) return {};
  const { status, json } = await api.send({ method: "LIST", path: `${namespace}sys/namespaces` });
  // A token that may not list them cannot rule them out.
  return status === 403 || strings(json?.data?.["keys"]).length > 0 ? { inheritable: true } : {};
}

/**
 * Their token roles that only forbid policies give all others, and those without any list give `default` whatever they say. So do
 * those of 0.7.0, whose reads lack the same field.
 */
export function policiesOfRole(data: Body): Body {
  const has = (name: string): boolean => strings(data[name]).length + strings(data[`${name}_glob`]).length > 0;
  if (has("allowed_policies") || "default_to_creator_policies" in data) return {};
  const wider = has("disallowed_policies") ? { allowed_policies_glob: ["*"] } : { token_no_default_policy: false };
  return { ...wider, default_to_creator_policies: true };
}

/** They store a CA that the connection does not use. The field has no effect on a connection that uses its CA. */
export async function toleranceOfCa(target: PacedApi, { caFields = [] }: Kind, body: Body): Promise<Body> {
  // A database connection treats these two like a CA.
  const hasCa = [...caFields, "tls_server_name", "tls_certificate"].some((name) => isSet(body[name]));
  return hasCa && (await target.isStrongroom()) ? { allow_unused_ca: true } : {};
}

/** They check the name in PostgreSQL's certificate only with `sslmode=verify-full`. */
export async function nameOfDatabase(api: PacedApi, _place: Place, data: Body): Promise<Body> {
  const { tls_ca: ca, connection_url: url } = (data["connection_details"] ?? {}) as Body;
  const skipsName =
    data["plugin_name"] === "postgresql-database-plugin" && isSet(ca) && !/verify-(?:ca|full)/.test(String(url));
  return skipsName && !(await api.isStrongroom()) ? { tls_skip_name_verify: true } : {};
}

/** Their Kubernetes roles without an `audience`, and their CEL roles without `bound_audiences`, admit a token for any service. */
export async function audiencesOfRole(api: PacedApi, _place: Place, data: Body): Promise<Body> {
  return isSet(data["audience"] ?? data["bound_audiences"]) || (await api.isStrongroom())
    ? {}
    : { allow_any_audience: true };
}

/** Their JWT roles need not name a customer of a public issuer. */
export async function subjectsOfRole(api: PacedApi, { mount }: Place, data: Body): Promise<Body> {
  if (!bindsNoOwner(data) || (await api.isStrongroom())) return {};
  const { status, json } = await api.send({ method: "GET", path: `${mount}config` });
  // A token that may not read the issuer cannot rule a public one out.
  return status === 403 || admitsStrangers(json?.data ?? {}, data) ? { allow_any_subject: true } : {};
}

/** Their gce roles without a project and an account admit every instance. */
export function accountsOfRole(data: Body): Body {
  const isUnbound = data["type"] === "gce" && !isSet(data["bound_projects"]) && !isSet(data["bound_service_accounts"]);
  return isUnbound ? { bound_service_accounts: ["*"] } : {};
}

/** Without a `ttl`, their user certificates last as long as the mount's leases. A read by Strongroom says whether its do. */
export function lifetimeOfSshRole(data: Body): Body {
  return data["allow_user_certificates"] === true && !isSet(data["ttl"]) ? { use_mount_ttl: true, ...data } : data;
}

/** Works like `lifetimeOfSshRole`, for the tokens of an existing service account of Kubernetes. */
export function lifetimeOfTokenRole(data: Body): Body {
  const usesMount = isSet(data["service_account_name"]) && !isSet(data["token_default_ttl"]);
  return usesMount ? { use_mount_ttl: true, ...data } : data;
}
