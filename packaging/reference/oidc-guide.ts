/** Writes the providers' sections of the guide on OIDC, from the recipes that the console uses. */

import { OIDC_PROVIDERS, OIDC_TRIAL, type OidcProvider } from "@strongroom/catalogue";
import { withGeneratedPart } from "./generated-part.ts";
import { fenced, prose } from "./markdown.ts";

export const OIDC_GUIDE = "docs/guides/logins/oidc.md";

/** Returns the guide with the current recipes. */
export function withRecipes(guide: string): string {
  const sections = Object.values(OIDC_PROVIDERS).flatMap(sectionOf).join("\n\n");
  return withGeneratedPart({ path: OIDC_GUIDE, text: guide }, `${OIDC_TRIAL}\n\n${sections}`);
}

function sectionOf(provider: OidcProvider): readonly string[] {
  const { title, steps, groups, domainClaim } = provider;
  const notes = [
    groups?.naming ?? "The tokens have no groups, so add people to [internal groups](../access/identity.md#groups).",
    ...(domainClaim ? [`**Set \`${domainClaim}\` to your domain**, so that no other account can log in.`] : []),
  ];
  return [
    `### ${title}`,
    steps.map((step, index) => `${index + 1}. ${prose(step)}`).join("\n"),
    `<!-- tested by test/services/access/oidc-providers.test.ts -->\n${fenced(commandsOf(provider), "sh")}`,
    notes.join(" "),
  ];
}

function commandsOf({
  issuer,
  userClaim,
  nameClaim,
  scopes,
  groups,
  domainClaim,
  providerConfig,
}: OidcProvider): string {
  const object = (name: string, value: object): string => `${name}='${JSON.stringify(value)}' -json=${name}`;
  const config = [
    `strongroom write auth/oidc/config oidc_discovery_url=${issuer}`,
    "oidc_client_id=CLIENT_ID oidc_client_secret=@client-secret default_role=staff",
    ...(providerConfig ? [object("provider_config", providerConfig)] : []),
  ];
  const role = [
    `strongroom write auth/oidc/role/staff user_claim=${userClaim} name_claim=${nameClaim}`,
    `oidc_scopes=${scopes}${groups ? ` groups_claim=${groups.claim}` : ""}`,
    ...(domainClaim ? [object("bound_claims", { [domainClaim]: "example.com" })] : []),
    "allowed_redirect_uris=http://localhost:8250/oidc/callback token_policies=staff",
  ];
  return [role, config].map((lines) => lines.join(" \\\n  ")).join("\n");
}
