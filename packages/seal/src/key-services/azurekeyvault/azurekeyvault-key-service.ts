/** Encrypts with an RSA key of Azure Key Vault or of its managed HSM, over the REST API. */

import { AccessTokens, azureCloud, JsonClient, problemOf, requestAzureToken } from "@strongroom/cloud/tokens";
import { copyBytes, trimEnd } from "@strongroom/runtime";
import { KeyServiceError } from "../../errors.ts";
import type { EncryptedBytes, KeyService, KeyServiceParts } from "../key-service.ts";

const API_VERSION = "7.4";
const ALGORITHM = "RSA-OAEP-256";

export class AzureKeyVaultKeyService implements KeyService {
  readonly #client = new JsonClient();
  readonly #tokens: AccessTokens;
  /** URL of the key without a version. */
  readonly #key: string;

  constructor({ settings, clock }: KeyServiceParts) {
    const cloud = azureCloud(settings.text("environment"));
    const resource = settings.text("resource") ?? cloud.resource;
    const endpoint = settings.text("endpoint") ?? `https://${settings.required("vault_name")}.${resource}`;
    this.#key = `${trimEnd(endpoint, "/")}/keys/${encodeURIComponent(settings.required("key_name"))}`;
    const parts = { settings, clock, client: this.#client, authority: cloud.authority, resource };
    this.#tokens = new AccessTokens(clock, (signal) => requestAzureToken(parts, signal));
  }

  /** The id of the key is its version. */
  async encrypt(plaintext: Uint8Array, signal: AbortSignal): Promise<EncryptedBytes> {
    const { kid, value } = await this.#use("wrapkey", plaintext, signal);
    const keyId = String(kid).split("/").at(-1) ?? "";
    return { keyId, ciphertext: copyBytes(Buffer.from(String(value), "base64url")) };
  }

  async decrypt({ keyId, ciphertext }: EncryptedBytes, signal: AbortSignal): Promise<Uint8Array> {
    const { value } = await this.#use(`${encodeURIComponent(keyId)}/unwrapkey`, ciphertext, signal);
    return copyBytes(Buffer.from(String(value), "base64url"));
  }

  close(): void {
    this.#client.close();
  }

  async #use(path: string, bytes: Uint8Array, signal: AbortSignal): Promise<Readonly<Record<string, unknown>>> {
    const headers = await this.#tokens.header(signal);
    const url = `${this.#key}/${path}?api-version=${API_VERSION}`;
    const body = { alg: ALGORITHM, value: Buffer.from(bytes).toString("base64url") };
    const { status, json } = await this.#client.send({ method: "POST", url, headers, body }, signal);
    if (status === 200) return json;
    if (status === 401) this.#tokens.forget();
    const error = json["error"] as { readonly code?: string; readonly message?: string } | undefined;
    const reason = [error?.code, error?.message].filter((text) => text !== undefined).join(": ");
    throw new KeyServiceError(problemOf(status), `the key vault answered ${status} ${reason.slice(0, 300)}`);
  }
}
