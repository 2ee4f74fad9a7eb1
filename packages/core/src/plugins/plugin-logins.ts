/** Converts between a plugin's login and the grant of a token. The token's lease keeps the login, for renewals. */
import type {
  ClientCertificates,
  HeldLogin,
  Internal,
  PluginCall,
  PluginLogin,
  TokenGrant,
  VaultLogin,
} from "@strongroom/logical";

/** A login that a move has brought has no `path`, and only a part of `login`. */
interface KeptLogin {
  readonly internalData: string;
  /** Below the mount. */
  readonly path?: string;
  readonly login?: Partial<Omit<PluginLogin, "internal">>;
}

const UNKNOWN_LOGIN = {
  aliasName: "",
  ttlSeconds: 0,
  maxTtlSeconds: 0,
  explicitMaxTtlSeconds: 0,
  periodSeconds: 0,
  numUses: 0,
  boundCidrs: [],
  tokenType: "service",
  noDefaultPolicy: false,
  renewable: true,
} as const;

export function grantOf({ internal, ...login }: PluginLogin, path: string): TokenGrant {
  const { metadata, aliasMetadata, ...same } = login;
  return {
    ...same,
    metadata: new Map(Object.entries(metadata)),
    ...(aliasMetadata && { aliasMetadata: new Map(Object.entries(aliasMetadata)) }),
    internal: { ...internal, path, login: login as Internal },
  };
}

/** A plugin may return the login of a renewal unchanged, so that must have the limits that it had at Vault. */
export function keptOfVault({ data, grant }: VaultLogin): Internal {
  const seconds = (name: string): number => Math.max(0, Math.floor(Number(grant?.text(name))) || 0);
  const login = {
    aliasName: grant?.text("alias_name") ?? "",
    ttlSeconds: seconds("ttl"),
    maxTtlSeconds: seconds("max_ttl"),
    periodSeconds: seconds("period"),
  };
  return { internalData: data.json(), login };
}

export function renewalOf(held: HeldLogin): PluginCall & { readonly kind: "renew-login" } {
  const { displayName, policies, metadata, issueTimeMs, incrementSeconds, clientCertificates } = held;
  const { internalData, path = "login", login } = held.internal as unknown as KeptLogin;
  const kept = { ...UNKNOWN_LOGIN, displayName, policies, metadata: Object.fromEntries(metadata), ...login };
  const connection = { remoteAddress: "", certificates: certificatesOf(clientCertificates) };
  const internal = { internalData };
  return { kind: "renew-login", path, login: { ...kept, internal }, issueTimeMs, incrementSeconds, connection };
}

export function certificatesOf(certificates: ClientCertificates | undefined): readonly string[] | undefined {
  return certificates?.().map((der) => der.toBase64());
}
