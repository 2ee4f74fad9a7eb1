/** The roles that the server makes for the pipelines of shared folders. They are those of the guide on pipelines. */
import { isDeepStrictEqual } from "node:util";
import { type ApplicationLogin, type ApplicationLoginHooks, invalidField, updatedSettings } from "@strongroom/logical";
import { applicationTokens, ownAlias } from "../common/application-tokens.ts";
import { storeRole } from "./open-roles.ts";
import { VALIDITY_FIELDS } from "./registered-claims.ts";
import { type JwtRole, ROLE_FIELDS, ROLES } from "./role-row.ts";

type Claims = Pick<JwtRole, "user_claim" | "bound_claims" | "claim_mappings">;

const REPOSITORY = /^(\d+)(?:@([\w./-]+))?$/;
const PROJECT = /^\d+$/;
const LIFETIME = { ttlSeconds: 600, maxTtlSeconds: 3600 };
const NO_FIELDS = { has: () => false, get: () => undefined };

export const APPLICATION_LOGINS: ApplicationLoginHooks = {
  kinds: ["github", "gitlab"],
  add({ storage, entropy }, name, login) {
    const role = {
      ...updatedSettings({ ...ROLE_FIELDS, ...VALIDITY_FIELDS }, undefined, NO_FIELDS),
      ...claimsOf(login),
      role_type: "jwt",
      bound_audiences: ["strongroom"],
      token: { ...applicationTokens(login.policy, LIFETIME), ownAlias: ownAlias(name, entropy) },
    };
    storeRole(storage, name, role, undefined);
  },
  remove: (storage, name) => ROLES.delete(storage, name),
  admits: (storage, name, login) =>
    isDeepStrictEqual({ ...ROLES.require(storage, name).bound_claims }, claimsOf(login).bound_claims),
};

function claimsOf({ kind, subject }: ApplicationLogin): Claims {
  return kind === "github" ? githubClaims(subject) : gitlabClaims(subject);
}

function githubClaims(subject: string): Claims {
  const [, id, branch = "main"] = REPOSITORY.exec(subject) ?? [];
  if (id === undefined)
    throw invalidField("github needs a subject: the ID of a repository and a branch, such as 4711@main");
  return {
    user_claim: "repository_id",
    bound_claims: { repository_id: id, ref: `refs/heads/${branch}`, event_name: ["push", "workflow_dispatch"] },
    claim_mappings: { run_id: "run_id" },
  };
}

function gitlabClaims(subject: string): Claims {
  if (!PROJECT.test(subject)) throw invalidField("gitlab needs a subject: the ID of a project, such as 4711");
  return {
    user_claim: "project_id",
    bound_claims: { project_id: subject, ref_type: "branch", ref_protected: "true" },
    claim_mappings: { job_id: "job_id" },
  };
}
