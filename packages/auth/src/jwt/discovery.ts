/** The provider's description of itself (OpenID Connect Discovery §4). */
import { LogicalError } from "@strongroom/logical";
import { parseHttpUrl } from "@strongroom/logical/http";
import type { JwtConfig } from "./config-entry.ts";
import { fetchDocument } from "./provider-http.ts";

/** An endpoint that the provider lacks is empty. */
export interface Discovery {
  readonly issuer: string;
  readonly keysUrl: string;
  readonly authorizationUrl: string;
  readonly deviceAuthorizationUrl: string;
  readonly tokenUrl: string;
  readonly userinfoUrl: string;
}

/** Throws `LogicalError`. */
export async function discover(config: JwtConfig): Promise<Discovery> {
  const base = config.oidc_discovery_url.replace(/\/$/, "");
  const document = await fetchDocument(config, "discovery document", {
    url: `${base}/.well-known/openid-configuration`,
  });
  const { issuer } = document;
  if (typeof issuer !== "string" || issuer.replace(/\/$/, "") !== base) {
    throw new LogicalError("external_error", "the issuer in the discovery document differs from oidc_discovery_url");
  }
  // A provider that is reached by TLS must not lead to an endpoint without it.
  const protocols = ["https:", new URL(base).protocol];
  const endpoint = (name: string): string => {
    const value = document[name];
    return typeof value === "string" && protocols.includes(parseHttpUrl(value)?.protocol ?? "") ? value : "";
  };
  const keysUrl = endpoint("jwks_uri");
  if (keysUrl === "") throw new LogicalError("external_error", "the discovery document has no https jwks_uri");
  return {
    issuer,
    keysUrl,
    authorizationUrl: endpoint("authorization_endpoint"),
    deviceAuthorizationUrl: endpoint("device_authorization_endpoint"),
    tokenUrl: endpoint("token_endpoint"),
    userinfoUrl: endpoint("userinfo_endpoint"),
  };
}
