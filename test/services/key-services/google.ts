/**
 * A server that answers as Google Cloud KMS and its token endpoint are documented, since there is no emulator to install.
 * It verifies the signed assertion of the service account.
 */
import assert from "node:assert/strict";
import { createCipheriv, createDecipheriv, generateKeyPairSync, randomBytes, verify } from "node:crypto";
import { startApi, type TestRequest, type TestResponse } from "@strongroom/seal/testing";
import type { RunningKeyService } from "./running-service.ts";

const KEY = "projects/p-1/locations/europe-west1/keyRings/ring/cryptoKeys/unseal";
const ACCOUNT = "strongroom@p-1.iam.gserviceaccount.com";
const ACCESS_TOKEN = "ya29.access-token";
const SCOPES = ["https://www.googleapis.com/auth/cloud-platform", "https://www.googleapis.com/auth/cloudkms"];

interface GoogleAssertion {
  readonly iss: string;
  readonly scope: string;
  readonly aud: string;
  readonly iat: number;
  readonly exp: number;
}

export async function startGoogleKms(): Promise<RunningKeyService> {
  const { publicKey, privateKey } = generateKeyPairSync("rsa", { modulusLength: 2048 });
  const versions = [randomBytes(32)];

  const issueToken = ({ method, headers, body }: TestRequest): TestResponse => {
    assert.deepEqual([method, headers["content-type"]], ["POST", "application/x-www-form-urlencoded"]);
    const form = new URLSearchParams(body);
    assert.equal(form.get("grant_type"), "urn:ietf:params:oauth:grant-type:jwt-bearer");
    const [header = "", claims = "", signature = ""] = (form.get("assertion") ?? "").split(".");
    const signed = Buffer.from(`${header}.${claims}`);
    if (!verify("sha256", signed, publicKey, Buffer.from(signature, "base64url")))
      return { status: 400, json: { error: "invalid_grant", error_description: "Invalid JWT Signature." } };
    const { iss, scope, aud, iat, exp } = JSON.parse(Buffer.from(claims, "base64url").toString()) as GoogleAssertion;
    assert.deepEqual([iss, aud, SCOPES.includes(scope)], [ACCOUNT, `http://${headers.host}/token`, true]);
    assert(exp - iat <= 3600 && Math.abs(iat - Date.now() / 1000) < 60, "an assertion lives for an hour at most");
    return { status: 200, json: { access_token: ACCESS_TOKEN, expires_in: 3599, token_type: "Bearer" } };
  };

  const useKey = ({ method, headers, body }: TestRequest, operation: string): TestResponse => {
    assert.deepEqual([method, headers["content-type"]], ["POST", "application/json"]);
    const input = JSON.parse(body) as { readonly plaintext?: string; readonly ciphertext?: string };
    if (operation === "encrypt") {
      const [version, nonce] = [versions.length, randomBytes(12)];
      const cipher = createCipheriv("aes-256-gcm", versions[version - 1] as Buffer, nonce);
      const encrypted = [cipher.update(input.plaintext ?? "", "base64"), cipher.final(), cipher.getAuthTag()];
      const ciphertext = Buffer.concat([Buffer.of(version), nonce, ...encrypted]).toString("base64");
      return { status: 200, json: { name: `${KEY}/cryptoKeyVersions/${version}`, ciphertext } };
    }
    const bytes = Buffer.from(input.ciphertext ?? "", "base64");
    const decipher = createDecipheriv("aes-256-gcm", versions[(bytes[0] ?? 0) - 1] as Buffer, bytes.subarray(1, 13));
    decipher.setAuthTag(bytes.subarray(-16));
    try {
      const plaintext = Buffer.concat([decipher.update(bytes.subarray(13, -16)), decipher.final()]);
      return { status: 200, json: { plaintext: plaintext.toString("base64") } };
    } catch {
      return failed(400, "INVALID_ARGUMENT", "Decryption failed: the ciphertext is invalid.");
    }
  };

  const api = await startApi((request) => {
    if (request.url.pathname === "/token") return issueToken(request);
    if (request.headers.authorization !== `Bearer ${ACCESS_TOKEN}`)
      return failed(401, "UNAUTHENTICATED", "Request had invalid authentication credentials.");
    const [, name, operation = ""] = /^\/v1\/(.*):(encrypt|decrypt)$/.exec(request.url.pathname) ?? [];
    if (name !== KEY) return failed(404, "NOT_FOUND", `CryptoKey ${name} not found.`);
    return useKey(request, operation);
  });
  const { url } = api;
  const account = {
    type: "service_account",
    client_email: ACCOUNT,
    private_key_id: "1",
    private_key: privateKey.export({ type: "pkcs8", format: "pem" }),
    token_uri: `${url}/token`,
  };
  const stranger = generateKeyPairSync("rsa", { modulusLength: 2048 }).privateKey;
  const wrongKey = { ...account, private_key: stranger.export({ type: "pkcs8", format: "pem" }) };
  return {
    name: "Google Cloud KMS (own server)",
    type: "gcpckms",
    urlSetting: "endpoint",
    settings: {
      project: "p-1",
      region: "europe-west1",
      key_ring: "ring",
      crypto_key: "unseal",
      credentials: JSON.stringify(account),
      endpoint: url,
    },
    environment: { METADATA_SERVER_DETECTION: "none" },
    problems: [
      { problem: "denied", settings: { credentials: JSON.stringify(wrongKey) } },
      { problem: "wrong_key", settings: { crypto_key: "another" } },
      { problem: "misconfigured", settings: { credentials: "/nonexistent" } },
    ],
    secrets: [ACCESS_TOKEN, "PRIVATE KEY"],
    rotate: async () => {
      versions.push(randomBytes(32));
      return undefined;
    },
    close: api.close,
  };
}

function failed(code: number, status: string, message: string): TestResponse {
  return { status: code, json: { error: { code, message, status } } };
}
