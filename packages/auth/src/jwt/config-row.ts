/** The configuration of a mount: where the signing keys come from, and the OIDC client. */
import {
  type PublicPart,
  publicAddress,
  publicMembers,
  publicPem,
  refused,
  type SettingsOf,
  SingleRow,
} from "@strongroom/logical";

export const CONFIG_FIELDS = {
  oidc_discovery_url: {
    type: "string",
    secret: publicAddress as PublicPart,
    description: "The provider's issuer, without /.well-known/….",
  },
  oidc_discovery_ca_pem: {
    type: "string",
    isCa: true,
    size: "large",
    pem: ["certificate"],
    description: "CA certificates of the provider (default: the system's).",
  },
  oidc_client_id: { type: "string", description: "Client ID at the provider, for logins in a browser." },
  oidc_client_secret: {
    type: "string",
    secret: true,
    shownBy: "oidc_client_id",
    description: "Client secret at the provider; never shown.",
  },
  oidc_response_mode: {
    type: "string",
    choices: ["query", "form_post"],
    description: "How the provider returns its response: query or form_post.",
  },
  oidc_response_types: { type: "comma-string-slice", description: "Only code is supported." },
  jwks_url: { type: "string", secret: publicAddress as PublicPart, description: "URL of a JSON Web Key Set." },
  jwks_ca_pem: {
    type: "string",
    isCa: true,
    size: "large",
    pem: ["certificate"],
    description: "CA certificates of jwks_url (default: the system's).",
  },
  jwks_pairs: {
    type: "json",
    secret: publicAddress as PublicPart,
    size: "large",
    members: {
      jwks_url: { type: "string", secret: publicAddress as PublicPart, description: "URL of the key set." },
      jwks_ca_pem: {
        type: "string",
        isCa: true,
        secret: publicPem as PublicPart,
        size: "large",
        description: "Its CA certificates.",
      },
    },
    description: "Several key sets: a list of objects with jwks_url and jwks_ca_pem.",
  },
  jwt_validation_pubkeys: {
    type: "comma-string-slice",
    size: "large",
    description: "Public keys or certificates in PEM.",
  },
  jwt_supported_algs: { type: "comma-string-slice", description: "Algorithms (default: all asymmetric ones)." },
  bound_issuer: { type: "string", description: "Required iss claim (default: the provider's issuer, if any)." },
  default_role: { type: "string", meaning: "lower-case", description: "The role of logins that name none." },
  provider_config: {
    type: "object",
    secret: publicMembers(["provider"]) as PublicPart,
    description: "An object with provider: azure, ibmisam, kubernetes or secureauth.",
  },
  override_allowed_server_names: {
    type: "comma-string-slice",
    description: "Names to accept in the provider's certificate, in place of its host.",
  },
  namespace_in_state: {
    type: "bool",
    description: "Move the namespace parameter of a redirect URI into the state.",
    default: true,
  },
} as const;

export type JwtConfig = SettingsOf<typeof CONFIG_FIELDS>;

/** The providers of `provider_config`, with the separator of those that send all groups in one string. */
export const GROUP_SEPARATORS: ReadonlyMap<unknown, string | undefined> = new Map([
  ["azure", undefined],
  ["ibmisam", " "],
  ["kubernetes", undefined],
  ["secureauth", ","],
]);

export const CONFIG: SingleRow<JwtConfig> = new SingleRow({
  path: "config",
  version: 1,
  cached: true,
  missing: "could not load configuration",
});

/** The key sets of `jwks_url` and `jwks_pairs`. Throws `LogicalError` for malformed pairs. */
export function keySetAddresses(config: JwtConfig): readonly { readonly url: string; readonly ca: string }[] {
  const pairs: unknown[] = [config.jwks_url === "" ? [] : config, config.jwks_pairs ?? []].flat();
  return pairs.map((pair) => {
    const { jwks_url: url, jwks_ca_pem: ca = "" } = (pair ?? {}) as Readonly<Record<string, unknown>>;
    if (typeof url === "string" && typeof ca === "string") return { url, ca };
    throw refused("jwks_pairs must be a list of objects with jwks_url and an optional jwks_ca_pem");
  });
}
