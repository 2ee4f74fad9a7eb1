/** The claims of a service account's token. They prove nothing until the API server has reviewed the token. */
import { denied, type JsonNode, parseJson } from "@strongroom/logical";
import { orUndefined } from "@strongroom/runtime";

export type ServiceAccount = {
  readonly namespace: string;
  readonly name: string;
  readonly uid: string;
  /** Of a token that is stored in a Secret; otherwise "". */
  readonly secretName: string;
};

export interface AccountToken {
  readonly jwt: string;
  readonly account: ServiceAccount;
  readonly issuer: string;
  readonly audiences: readonly string[];
  /** Infinite for a token in a Secret. */
  readonly expiryMs: number;
}

const MAX_JWT_LENGTH = 16 * 1024;

/** Reads projected tokens and those in Secrets. Throws `LogicalError`. */
export function parseAccountToken(jwt: string): AccountToken {
  const claims = claimsOf(jwt);
  const projected = claims?.at("kubernetes.io");
  const stored = (name: string): string => claims?.at(`kubernetes.io/serviceaccount/${name}`)?.asString() ?? "";
  const ofAccount = (name: string): string =>
    projected?.at("serviceaccount", name)?.asString() ?? stored(`service-account.${name}`);
  const account = {
    namespace: projected?.at("namespace")?.asString() ?? stored("namespace"),
    name: ofAccount("name"),
    uid: ofAccount("uid"),
    secretName: stored("secret.name"),
  };
  if (claims === undefined || [account.namespace, account.name, account.uid].includes(""))
    throw denied("the jwt is not a token of a service account");
  const audience = claims.at("aud");
  const audiences = audience?.kind === "array" ? audience.elements() : [audience];
  return {
    jwt,
    account,
    issuer: claims.at("iss")?.asString() ?? "",
    audiences: audiences.flatMap((node) => node?.asString() ?? []),
    expiryMs: 1000 * (claims.at("exp")?.asInteger() ?? Infinity),
  };
}

function claimsOf(jwt: string): JsonNode | undefined {
  if (jwt.length > MAX_JWT_LENGTH) return undefined;
  const [, payload = ""] = /^[\w-]+\.([\w-]+)\.[\w-]+$/.exec(jwt) ?? [];
  return orUndefined(() => parseJson(Buffer.from(payload, "base64url")).object());
}
