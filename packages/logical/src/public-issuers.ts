/**
 * The issuers that sign JWTs for all customers of a platform, with an audience that each customer chooses. A JWT role must name
 * its customer there. The settings have the names of the API, so that a client can judge Vault's roles too.
 */

type Settings = Readonly<Record<string, unknown>>;

/** By issuer, without the scheme. An issuer with a customer's own path, as GitHub offers to enterprises, is not public. */
const KEY_SETS_BY_ISSUER: ReadonlyMap<string, string> = new Map([
  ["token.actions.githubusercontent.com", "token.actions.githubusercontent.com/"],
  ["gitlab.com", "gitlab.com/"],
  ["accounts.google.com", "www.googleapis.com/oauth2/"],
  ["app.terraform.io", "app.terraform.io/"],
  ["app.eu.terraform.io", "app.eu.terraform.io/"],
  ["agent.buildkite.com", "agent.buildkite.com/"],
  // All tenants of Entra ID share their keys, also those at a tenant's own URL. Only the issuer tells them apart.
  ["login.microsoftonline.com", "login.microsoftonline.com/"],
]);

/** The claims of these issuers that name a customer. The name of a branch or an environment does not: any customer can choose it. */
const OWNER_CLAIMS: ReadonlySet<string> = new Set(
  [
    "sub",
    // GitHub Actions
    "repository repository_id repository_owner repository_owner_id enterprise enterprise_id actor actor_id",
    "workflow_ref job_workflow_ref",
    // GitLab
    "project_id project_path namespace_id namespace_path job_project_id job_project_path job_namespace_id job_namespace_path",
    "user_id user_login user_email groups_direct ci_config_ref_uri",
    // Google
    "email hd azp google/compute_engine/project_id google/compute_engine/project_number google/compute_engine/instance_id",
    // HCP Terraform
    "terraform_organization_id terraform_organization_name terraform_project_id terraform_workspace_id terraform_full_workspace",
    // Entra ID
    "tid oid xms_mirid",
    // Buildkite
    "organization_id organization_slug pipeline_id cluster_id",
  ].flatMap((names) => names.split(" ")),
);

/** A glob with a wildcard in the owner's name, such as `repo:*:ref:refs/heads/main`, or `shop*`, which admits `shoplifter`. */
const ANY_OWNER = /^(?:\w+:)?[^:/@*]*\*[^:/@]*(?:[:/]|$)/;

/** Returns the public issuer whose tokens a JWT mount accepts. Keys in PEM without `bound_issuer` do not show one. */
export function publicIssuerOf(config: Settings): string | undefined {
  const issuer = bareAddress(config["bound_issuer"] || config["oidc_discovery_url"]);
  if (issuer !== "") return KEY_SETS_BY_ISSUER.has(issuer) ? issuer : undefined;
  const urls = [config, config["jwks_pairs"]]
    .flat()
    .map((pair) => bareAddress((pair as Settings | null)?.["jwks_url"]));
  return [...KEY_SETS_BY_ISSUER].find(([, keySet]) => urls.some((url) => url.startsWith(keySet)))?.[0];
}

/** True for a role of the type jwt that binds neither a subject, nor a claim that names a customer, nor a network. */
export function bindsNoOwner(role: Settings): boolean {
  if (role["role_type"] !== "jwt" || role["bound_subject"] || bindsNetwork(role["token_bound_cidrs"])) return false;
  const isWildcard = (value: unknown): boolean => role["bound_claims_type"] === "glob" && ANY_OWNER.test(String(value));
  return !Object.entries(role["bound_claims"] ?? {}).some(
    ([claim, allowed]) => OWNER_CLAIMS.has(claim.replace(/^\//, "")) && ![allowed].flat().some(isWildcard),
  );
}

/** True if any customer of a public issuer can log in with the role. */
export function admitsStrangers(config: Settings, role: Settings): boolean {
  return bindsNoOwner(role) && publicIssuerOf(config) !== undefined;
}

/** A block such as `0.0.0.0/0` has every address. */
function bindsNetwork(cidrs: unknown): boolean {
  return Array.isArray(cidrs) && cidrs.length > 0 && !cidrs.some((cidr) => /\/0+$/.test(String(cidr)));
}

function bareAddress(address: unknown): string {
  if (typeof address !== "string") return "";
  const url = URL.parse(address.includes("://") ? address : `https://${address}`);
  return url === null ? address : url.host + url.pathname.replace(/\/$/, "");
}
