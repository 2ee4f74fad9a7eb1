/** Encrypts with a symmetric key of Google Cloud KMS, over its REST API. */

import { AccessTokens, JsonClient, problemOf, requestGoogleToken } from "@strongroom/cloud/tokens";
import { copyBytes, trimEnd } from "@strongroom/runtime";
import { KeyServiceError } from "../../errors.ts";
import type { EncryptedBytes, KeyService, KeyServiceParts } from "../key-service.ts";

const ENDPOINT = "https://cloudkms.googleapis.com";

export class GcpCkmsKeyService implements KeyService {
  readonly #client = new JsonClient();
  readonly #tokens: AccessTokens;
  /** URL of the key. */
  readonly #key: string;

  constructor({ settings, clock }: KeyServiceParts) {
    const [project, region, ring, key] = ["project", "region", "key_ring", "crypto_key"].map((name) =>
      encodeURIComponent(settings.required(name)),
    );
    const endpoint = trimEnd(settings.text("endpoint") ?? ENDPOINT, "/");
    this.#key = `${endpoint}/v1/projects/${project}/locations/${region}/keyRings/${ring}/cryptoKeys/${key}`;
    this.#tokens = new AccessTokens(clock, (signal) => requestGoogleToken(settings, signal));
  }

  async encrypt(plaintext: Uint8Array, signal: AbortSignal): Promise<EncryptedBytes> {
    const body = { plaintext: Buffer.from(plaintext).toString("base64") };
    const { name, ciphertext } = await this.#use("encrypt", body, signal);
    return { keyId: String(name), ciphertext: bytesOf(ciphertext) };
  }

  /** The service finds the version of the key in the ciphertext. */
  async decrypt({ ciphertext }: EncryptedBytes, signal: AbortSignal): Promise<Uint8Array> {
    const body = { ciphertext: Buffer.from(ciphertext).toString("base64") };
    return bytesOf((await this.#use("decrypt", body, signal))["plaintext"]);
  }

  close(): void {
    this.#client.close();
  }

  async #use(
    operation: "encrypt" | "decrypt",
    body: object,
    signal: AbortSignal,
  ): Promise<Readonly<Record<string, unknown>>> {
    const headers = await this.#tokens.header(signal);
    const url = `${this.#key}:${operation}`;
    const { status, json } = await this.#client.send({ method: "POST", url, headers, body }, signal);
    if (status === 200) return json;
    if (status === 401) this.#tokens.forget();
    const error = json["error"] as { readonly status?: string; readonly message?: string } | undefined;
    const reason = [error?.status, error?.message].filter((text) => text !== undefined).join(": ");
    throw new KeyServiceError(problemOf(status), `${operation} was answered with ${status} ${reason.slice(0, 300)}`);
  }
}

function bytesOf(base64: unknown): Uint8Array {
  return copyBytes(Buffer.from(String(base64), "base64"));
}
