/** `cel/login`: exchanges a signed JWT for the token that a role's program grants. */
import { NEEDS_PREPARE, OUTSIDE_LIMIT_MS, type PathDefinition, refused } from "@strongroom/logical";
import { loginPath } from "../../common/login-path.ts";
import { LOGIN_FIELDS, verifiedLogin, verifyLogin } from "../path-login.ts";
import type { ProviderCache } from "../provider.ts";
import { audiencesOf, checkValidity } from "../registered-claims.ts";
import { CEL_ROLES } from "./path-role.ts";

export function pathCelLogin(providers: ProviderCache): PathDefinition {
  return loginPath({
    pattern: "cel/login",
    fields: LOGIN_FIELDS,
    summary: "Log in with a CEL role.",
    longestMs: OUTSIDE_LIMIT_MS,
    prepare: (context, _request, fields) => verifyLogin(providers, context, fields),
    preparesOnDemand: true,
    handler: async (context, _request, fields) => {
      const login = await verifiedLogin(providers, context, fields);
      if (login === undefined) return NEEDS_PREPARE;
      const { storage, presentMs } = context;
      const { roleName, claims } = login;
      const role = CEL_ROLES.read(storage, roleName);
      if (role === undefined) throw refused(`role "${roleName}" could not be found`);
      checkValidity(claims, role, presentMs());
      if (role.bound_audiences.length === 0 && !role.allowsAnyAudience && audiencesOf(claims).length > 0)
        throw refused("the JWT names an audience, so the role needs bound_audiences, or allow_any_audience=true");
      const { AUTH_DIALECT, authGrant } = await import("./auth-message.ts");
      const input = { claims, operation: "update" };
      const decision = await AUTH_DIALECT.runPaced(role.cel_program, input, context, (auth) =>
        authGrant(auth, roleName),
      );
      if (typeof decision !== "string") return { kind: "auth", grant: decision };
      throw refused(
        `CEL role '${roleName}' blocked authorization: ${decision || role.message || "the program returned false"}`,
      );
    },
    synopsis: "Log in with a CEL role.",
    description: "Signature, issuer, lifetime and bound_audiences are checked before the program runs.",
  });
}
