/** Entities, groups, and an alias with capital letters, which a login that ignores case must find. */
import { generateKeyPairSync, sign } from "node:crypto";
import type { Writer } from "./writer.ts";

const DAY_SECONDS = 86_400;

export async function storeIdentityData(writer: Writer): Promise<void> {
  const { config, signed } = jwtIssuer();
  const login = (sub: string) => ({
    path: "auth/jwt/login",
    body: { role: "staff", jwt: signed({ sub, aud: "shop" }) },
  });
  await writer.store([
    ["sys/auth/jwt", { type: "jwt" }],
    ["auth/jwt/config", config],
    ["auth/jwt/role/staff", { role_type: "jwt", user_claim: "sub", bound_audiences: ["shop"] }],
    ["sys/policies/acl/staff", { policy: 'path "team/plain/app" { capabilities = ["read"] }' }],
  ]);
  const capitals = login("Grace.Hopper");
  const { client_token: token, entity_id } = (await writer.call(capitals.path, capitals.body)).auth;
  await writer.store([[`identity/entity/id/${entity_id}`, { name: "Grace", metadata: { team: "shop" } }]]);
  await writer.store([["identity/group/name/Clerks", { member_entity_ids: [entity_id] }]]);
  const clerks = (await writer.call("identity/group/name/clerks")).data["id"];
  await writer.store([["identity/group/name/staff", { policies: ["staff"], member_group_ids: [clerks] }]]);

  const read = { path: "team/plain/app", token };
  const sameEntity = { returns: { auth: { entity_id } } };
  writer.expect("lasting", read, { ...capitals, ...sameEntity });
  writer.expect(
    "once",
    { path: "auth/jwt/config", body: { ...config, aliases_ignore_case: true } },
    // Such a login is refused until the migration has entered the spellings.
    { ...login("grace.hopper"), ...sameEntity, waits: true },
    { path: "identity/group/name/clerks", method: "DELETE" },
    { ...read, status: 403 },
  );
}

/** Returns the settings of an auth method that trusts a new key, and a function that signs JWTs for a day with it. */
export function jwtIssuer(): { readonly config: object; readonly signed: (claims: object) => string } {
  const { publicKey, privateKey } = generateKeyPairSync("ed25519");
  return {
    config: { jwt_validation_pubkeys: [publicKey.export({ type: "spki", format: "pem" })] },
    signed(claims) {
      const iat = Math.floor(Date.now() / 1000);
      const parts = [{ alg: "EdDSA" }, { ...claims, iat, exp: iat + DAY_SECONDS }];
      const text = parts.map((part) => Buffer.from(JSON.stringify(part)).toString("base64url")).join(".");
      return `${text}.${sign(undefined, Buffer.from(text), privateKey).toString("base64url")}`;
    },
  };
}
