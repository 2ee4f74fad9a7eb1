/** The provider's description of itself (OpenID Connect Discovery §4). */
import { invalid, LogicalError } from "@strongroom/logical";
import { parseHttpUrl } from "@strongroom/logical/http";
import type { Claims } from "../common/signed-jwt.ts";
import type { JwtConfig } from "./config-row.ts";
import { ownApiServer } from "./own-cluster.ts";

/** An endpoint that the provider lacks is empty. */
export interface Discovery {
  readonly issuer: string;
  readonly keysUrl: string;
  readonly authorizationUrl: string;
  readonly deviceAuthorizationUrl: string;
  readonly tokenUrl: string;
  readonly userinfoUrl: string;
}

/** Loads a document of the provider. `what` names it in errors. */
export type Fetch = (what: string, address: { readonly url: string; readonly ca?: string }) => Promise<Claims>;

const DOCUMENT_PATH = "/.well-known/openid-configuration";

/**
 * Fetches the provider's discovery document. Without `oidc_discovery_url`, the provider is the node's own cluster.
 * Throws `LogicalError` for an unusable document.
 */
export async function discover({ oidc_discovery_url: given }: JwtConfig, fetch: Fetch): Promise<Discovery> {
  const base = given === "" ? ownApiServer() : given.replace(/\/$/, "");
  if (base.endsWith(DOCUMENT_PATH)) throw invalid(`oidc_discovery_url is the issuer's URL: leave out ${DOCUMENT_PATH}`);
  const document = await fetch("discovery document", { url: base + DOCUMENT_PATH });
  const { issuer } = document;
  if (typeof issuer !== "string" || issuer === "" || (given !== "" && issuer.replace(/\/$/, "") !== base)) {
    throw new LogicalError("external_error", "the issuer in the discovery document differs from oidc_discovery_url");
  }
  // A provider that is reached by TLS must not lead to an endpoint without it.
  const protocols = ["https:", new URL(base).protocol];
  const endpoint = (name: string): string => {
    const value = document[name];
    return typeof value === "string" && protocols.includes(parseHttpUrl(value)?.protocol ?? "") ? value : "";
  };
  // A cluster advertises its keys at an address for outsiders, which a pod may not reach.
  const keysUrl = given === "" ? `${base}/openid/v1/jwks` : endpoint("jwks_uri");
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
