/** JWT logins with tokens in the shapes that their issuers give them. */
import { generateKeyPairSync, randomBytes, randomUUID, sign } from "node:crypto";

type Claims = Readonly<Record<string, unknown>>;

const AUDIENCE = "strongroom-bench";
const ISSUER = "https://kubernetes.default.svc.cluster.local";
const DAY_SECONDS = 86_400;

/** The claims of a pod's projected service account token. */
export const POD_CLAIMS: Claims = {
  sub: "system:serviceaccount:shop:checkout",
  "kubernetes.io": {
    namespace: "shop",
    node: { name: "worker-eu-west-1a-7", uid: randomUUID() },
    pod: { name: "checkout-6d9f7c5b8d-x2k4q", uid: randomUUID() },
    serviceaccount: { name: "checkout", uid: randomUUID() },
  },
};

/** The fields of a role that accepts a pod's token. */
export const JWT_ROLE = {
  role_type: "jwt",
  bound_audiences: [AUDIENCE],
  user_claim: "sub",
  bound_claims: { "/kubernetes.io/namespace": "shop" },
  claim_mappings: { "/kubernetes.io/serviceaccount/name": "service_account" },
  token_ttl: "24h",
};

/** Enables `auth/jwt` with a new RSA key, and returns a function that signs tokens with it. */
export async function enableJwt(
  post: (path: string, body: object) => Promise<unknown>,
  type = "jwt",
): Promise<(claims: Claims) => string> {
  const { publicKey, privateKey } = generateKeyPairSync("rsa", { modulusLength: 2048 });
  await post("sys/auth/jwt", { type });
  const keys = [publicKey.export({ format: "pem", type: "spki" })];
  await post("auth/jwt/config", { jwt_validation_pubkeys: keys, bound_issuer: ISSUER });
  const header = { alg: "RS256", kid: randomBytes(32).toString("base64url") };
  return (claims) => {
    const iat = Math.floor(Date.now() / 1000);
    const signed = [
      header,
      { aud: [AUDIENCE], iss: ISSUER, jti: randomUUID(), iat, nbf: iat, exp: iat + DAY_SECONDS, ...claims },
    ]
      .map((json) => Buffer.from(JSON.stringify(json)).toString("base64url"))
      .join(".");
    return `${signed}.${sign("sha256", Buffer.from(signed), privateKey).toString("base64url")}`;
  };
}
