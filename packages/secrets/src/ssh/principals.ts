/** The users or hosts for which a certificate is valid. */

import { commaSeparated, type RequestContext, refused } from "@strongroom/logical";
import { Domains } from "../common/domains.ts";
import type { CaRole } from "./role-row.ts";

/** Returns the principals of a certificate. Throws `LogicalError` if the role does not allow them. */
export function principalsOf(
  context: RequestContext,
  role: CaRole,
  { kind, given }: { readonly kind: "host" | "user"; readonly given: string | undefined },
): readonly string[] {
  const principals = [...new Set(given === undefined ? defaultsOf(context, role, kind) : commaSeparated(given))];
  if (principals.length === 0) {
    if (role.allow_empty_principals) return [];
    // Such a certificate may be valid for every user.
    throw refused("valid_principals is empty: name the users or hosts that the certificate is for");
  }
  const [list, templated] =
    kind === "user"
      ? [role.allowed_users, role.allowed_users_template]
      : [role.allowed_domains, role.allowed_domains_template];
  if (list === "*") return principals;
  const allowed = templated ? renderedList(context, list) : commaSeparated(list);
  if (allowed.length === 0) {
    const field = kind === "user" ? "allowed_users" : "allowed_domains";
    const reason =
      commaSeparated(list).length === 0 ? `set its ${field}` : `the templates of ${field} have no value for this token`;
    throw refused(`role is not configured to allow any principals: ${reason}`);
  }
  const names = new Domains(allowed);
  const fits = (name: string): boolean =>
    kind === "user"
      ? names.has(name)
      : (role.allow_bare_domains && names.has(name)) || (role.allow_subdomains && names.hasParentOf(name));
  const other = principals.find((name) => !fits(name));
  if (other !== undefined) throw refused(`${other} is not a valid value for valid_principals`);
  return principals;
}

/**
 * The text with the values of the caller's identity; undefined if one is missing or contains a comma, which would add
 * another principal.
 */
export function rendered({ renderIdentity }: RequestContext, text: string): string | undefined {
  if (!text.includes("{{")) return text;
  const value = renderIdentity?.(text);
  return value?.includes(",") === true ? undefined : value;
}

/** The items of a list whose templates have a value. Each is rendered on its own. */
function renderedList(context: RequestContext, list: string): readonly string[] {
  return commaSeparated(list).flatMap((item) => rendered(context, item) ?? []);
}

function defaultsOf(context: RequestContext, role: CaRole, kind: "host" | "user"): readonly string[] {
  if (kind === "host") return [];
  return role.default_user_template ? renderedList(context, role.default_user) : commaSeparated(role.default_user);
}
