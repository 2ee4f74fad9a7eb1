import { generateKeyPairSync, sign } from "node:crypto";

const AUDIENCE = "strongroom-bench";
const DAY_SECONDS = 86_400;

/** The fields of a role that accepts the JWT. */
export const JWT_ROLE = { role_type: "jwt", bound_audiences: [AUDIENCE], user_claim: "sub", token_ttl: "24h" };

/** Enables `auth/jwt` with a new RSA key, and returns a JWT that the key has signed. */
export async function enableJwt(post: (path: string, body: object) => Promise<unknown>): Promise<string> {
  const { publicKey, privateKey } = generateKeyPairSync("rsa", { modulusLength: 2048 });
  await post("sys/auth/jwt", { type: "jwt" });
  await post("auth/jwt/config", { jwt_validation_pubkeys: [publicKey.export({ format: "pem", type: "spki" })] });
  const iat = Math.floor(Date.now() / 1000);
  const signed = [{ alg: "RS256" }, { aud: AUDIENCE, sub: "service", iat, exp: iat + DAY_SECONDS }]
    .map((json) => Buffer.from(JSON.stringify(json)).toString("base64url"))
    .join(".");
  return `${signed}.${sign("sha256", Buffer.from(signed), privateKey).toString("base64url")}`;
}
