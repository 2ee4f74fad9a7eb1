import { describe, expect, it } from "vitest";
import { bindsNoOwner, publicIssuerOf } from "./public-issuers.ts";

const GITHUB = "token.actions.githubusercontent.com";
const ENTRA_KEYS = "https://login.microsoftonline.com/4711/discovery/v2.0/keys";

describe("publicIssuerOf", () => {
  it.each([
    [{ oidc_discovery_url: `https://${GITHUB}/` }, GITHUB],
    [{ oidc_discovery_url: "https://GitLab.com:443" }, "gitlab.com"],
    [{ jwks_url: "https://proxy.shop.test/keys", bound_issuer: "gitlab.com" }, "gitlab.com"],
    [{ jwks_url: `https://${GITHUB}/.well-known/jwks`, jwks_pairs: null }, GITHUB],
    [{ jwks_pairs: [{ jwks_url: "https://www.googleapis.com/oauth2/v3/certs" }] }, "accounts.google.com"],
    [{ oidc_discovery_url: `https://${GITHUB}/shop` }, undefined],
    [{ jwks_url: `https://${GITHUB}/.well-known/jwks`, bound_issuer: `https://${GITHUB}/shop` }, undefined],
    [{ oidc_discovery_url: "https://gitlab.com.shop.test" }, undefined],
    [{ jwks_url: ENTRA_KEYS }, "login.microsoftonline.com"],
    [{ jwks_url: ENTRA_KEYS, bound_issuer: "https://login.microsoftonline.com/4711/v2.0" }, undefined],
    [{}, undefined],
  ])("of %j is %s", (config, issuer) => {
    expect(publicIssuerOf(config)).toBe(issuer);
  });
});

describe("bindsNoOwner", () => {
  const glob = (bound_claims: object) => ({ bound_claims_type: "glob", bound_claims });

  it.each([
    [{ bound_claims: null }, true],
    [{ bound_claims: { ref: "refs/heads/main", environment: "production" } }, true],
    [glob({ repository: ["shop/web", "*"] }), true],
    [glob({ project_path: "*/web" }), true],
    [glob({ sub: "repo:*:ref:refs/heads/main" }), true],
    [glob({ repository: "shop*" }), true],
    [glob({ sub: "repo:*-shop/web:*" }), true],
    [{ token_bound_cidrs: ["10.0.0.0/8", "0.0.0.0/0"] }, true],
    [{ token_bound_cidrs: ["::/0"] }, true],
    [glob({ sub: "repo:shop/*" }), false],
    [glob({ sub: "organization:shop:project:*" }), false],
    [glob({ email: "ci-*@shop.test" }), false],
    [glob({ email: "*@shop.iam.gserviceaccount.com" }), false],
    [{ bound_claims: { "/google/compute_engine/project_id": "shop" } }, false],
    [{ bound_subject: "4711" }, false],
    [{ token_bound_cidrs: ["10.0.0.0/8"] }, false],
    [{ role_type: "oidc" }, false],
  ])("of %j is %s", (role, isOpen) => {
    expect(bindsNoOwner({ role_type: "jwt", ...role })).toBe(isOpen);
  });
});
