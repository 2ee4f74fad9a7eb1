/**
 * A server that answers as Azure Key Vault and the token endpoint of Entra ID are documented, since there is no emulator to
 * install.
 */
import assert from "node:assert/strict";
import { constants, generateKeyPairSync, type KeyObject, privateDecrypt, publicEncrypt } from "node:crypto";
import { startApi, type TestRequest, type TestResponse } from "@strongroom/seal/testing";
import type { RunningKeyService } from "./running-service.ts";

const TENANT = "11111111-2222-3333-4444-555555555555";
const CLIENT = "66666666-7777-8888-9999-000000000000";
const CLIENT_SECRET = "secret-of-the-application";
const ACCESS_TOKEN = "eyJ.access-token";
const PADDING = { padding: constants.RSA_PKCS1_OAEP_PADDING, oaepHash: "sha256" };

export async function startAzureKeyVault(): Promise<RunningKeyService> {
  const newVersion = (): { readonly publicKey: KeyObject; readonly privateKey: KeyObject } =>
    generateKeyPairSync("rsa", { modulusLength: 2048 });
  const versions = new Map([["v0001", newVersion()]]);

  const issueToken = ({ method, headers, body }: TestRequest): TestResponse => {
    assert.deepEqual([method, headers["content-type"]], ["POST", "application/x-www-form-urlencoded"]);
    const form = Object.fromEntries(new URLSearchParams(body));
    const { client_secret: secret, ...rest } = form;
    assert.deepEqual(rest, {
      grant_type: "client_credentials",
      client_id: CLIENT,
      scope: "https://vault.azure.net/.default",
    });
    if (secret !== CLIENT_SECRET)
      return { status: 401, json: { error: "invalid_client", error_description: "AADSTS7000215: Invalid secret." } };
    return { status: 200, json: { token_type: "Bearer", expires_in: 3599, access_token: ACCESS_TOKEN } };
  };

  const useKey = ({ body }: TestRequest, version: string, operation: string): TestResponse => {
    const { alg, value } = JSON.parse(body) as { readonly alg: string; readonly value: string };
    assert.equal(alg, "RSA-OAEP-256");
    assert.match(value, /^[\w-]+$/);
    const input = Buffer.from(value, "base64url");
    const key = versions.get(version);
    if (key === undefined) return failed(404, "KeyNotFound", "A key with this version was not found.");
    try {
      const output =
        operation === "wrapkey"
          ? publicEncrypt({ key: key.publicKey, ...PADDING }, input)
          : privateDecrypt({ key: key.privateKey, ...PADDING }, input);
      const kid = `https://main.vault.azure.net/keys/unseal/${version}`;
      return { status: 200, json: { kid, value: output.toString("base64url") } };
    } catch {
      return failed(400, "BadParameter", "The parameter is incorrect.");
    }
  };

  const api = await startApi((request) => {
    if (request.url.pathname === `/${TENANT}/oauth2/v2.0/token`) return issueToken(request);
    if (request.headers.authorization !== `Bearer ${ACCESS_TOKEN}`)
      return failed(401, "Unauthorized", "AKV10000: Request is missing a Bearer or PoP token.");
    assert.deepEqual([request.method, request.url.search], ["POST", "?api-version=7.4"]);
    const [, name, version, operation = ""] =
      /^\/keys\/([\w-]+)(?:\/([\w-]*))?\/(wrapkey|unwrapkey)$/.exec(request.url.pathname) ?? [];
    if (name !== "unseal") return failed(404, "KeyNotFound", `A key with (name/id) ${name} was not found.`);
    const newest = [...versions.keys()].at(-1) ?? "";
    return useKey(request, version || newest, operation);
  });
  return {
    name: "Azure Key Vault (own server)",
    type: "azurekeyvault",
    urlSetting: "endpoint",
    settings: {
      tenant_id: TENANT,
      client_id: CLIENT,
      client_secret: CLIENT_SECRET,
      vault_name: "main",
      key_name: "unseal",
      endpoint: api.url,
    },
    environment: { AZURE_AUTHORITY_HOST: api.url, AZURE_POD_IDENTITY_AUTHORITY_HOST: api.url },
    problems: [
      { problem: "denied", settings: { client_secret: "wrong" } },
      { problem: "wrong_key", settings: { key_name: "another" } },
      { problem: "misconfigured", settings: { environment: "AzureMoonCloud" } },
    ],
    secrets: [CLIENT_SECRET, ACCESS_TOKEN],
    rotate: async () => {
      versions.set(`v${String(versions.size + 1).padStart(4, "0")}`, newVersion());
      return undefined;
    },
    close: api.close,
  };
}

function failed(status: number, code: string, message: string): TestResponse {
  return { status, json: { error: { code, message } } };
}
