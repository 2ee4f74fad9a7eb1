/** `login`: exchanges a signed JWT for a token. */
import {
  type Fields,
  NEEDS_PREPARE,
  noEffect,
  OUTSIDE_LIMIT_MS,
  type PathDefinition,
  type PrepareContext,
  refused,
} from "@strongroom/logical";
import { loginPath } from "../common/login-path.ts";
import type { Claims } from "../common/signed-jwt.ts";
import { CONFIG, type JwtConfig } from "./config-row.ts";
import type { ProviderCache } from "./provider.ts";
import { audiencesOf, checkValidity } from "./registered-claims.ts";
import { roleGrant } from "./role-grant.ts";
import { loginRoleName, requireRole } from "./role-row.ts";

export const LOGIN_FIELDS = {
  role: { type: "string", description: "The role (default: default_role of the configuration)." },
  jwt: { type: "string", secret: true, size: "medium", description: "The signed token." },
} as const;

export interface VerifiedLogin {
  readonly config: JwtConfig;
  readonly roleName: string;
  readonly claims: Claims;
}

export function pathLogin(providers: ProviderCache): PathDefinition {
  return loginPath({
    fields: {
      ...LOGIN_FIELDS,
      distributed_claim_access_token: {
        ...noEffect("string", "Only a login in a browser fetches groups from Microsoft Graph."),
        secret: true,
        size: "medium",
      },
    },
    longestMs: OUTSIDE_LIMIT_MS,
    prepare: (context, _request, fields) => verifyLogin(providers, context, fields),
    handler: ({ storage, nowMs, prepared }, { remoteAddress }) => {
      const { config, roleName, claims } = prepared as VerifiedLogin;
      if (CONFIG.differsFrom(storage, config)) return NEEDS_PREPARE;
      const role = requireRole(storage, roleName, "jwt");
      checkValidity(claims, role, nowMs);
      if (role.bound_audiences.length === 0 && audiencesOf(claims).length > 0) {
        throw refused("the JWT names an audience, so the role needs bound_audiences");
      }
      return { kind: "auth", grant: roleGrant(claims, { config, roleName, role, remoteAddress }) };
    },
    synopsis: "Log in with a JWT.",
    description: "The role must have the role_type jwt.",
  });
}

/** Verifies the signature before any role is read, so that only a token's holder learns which roles exist. */
export async function verifyLogin(
  providers: ProviderCache,
  { storage, nowMs, mount }: PrepareContext,
  fields: Fields<typeof LOGIN_FIELDS>,
): Promise<VerifiedLogin> {
  const config = CONFIG.require(storage);
  const roleName = loginRoleName(config, fields.get("role"));
  const jwt = fields.get("jwt")?.trim() ?? "";
  if (jwt === "") throw refused("missing token");
  return { config, roleName, claims: await providers.of(config, mount).verify(jwt, nowMs) };
}
