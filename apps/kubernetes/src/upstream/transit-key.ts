/** One key of a transit engine. */
import { isRecord } from "@strongroom/cloud/kubernetes";
import { CallError, type Delivery, type JsonObject, parseObject, ResponseError, replyOf } from "@strongroom/delivery";
import { fromUtf8, trimAround } from "@strongroom/runtime";
import { SetupError } from "../cluster/errors.ts";
import { callErrorAbout } from "./failure.ts";

export interface KeyName {
  readonly mount: string;
  readonly name: string;
}

export interface KeyVersion {
  readonly version: number;
  readonly createdMs: number;
  /** In PEM. Empty for a symmetric key. */
  readonly publicKey: string;
}

export interface KeyDescription {
  readonly type: string;
  /** 0 if the key does not rotate by itself. */
  readonly rotationMs: number;
  /** The versions that may decrypt, newest first. */
  readonly versions: readonly KeyVersion[];
}

/** The result for one ciphertext of a batch. */
export type Decrypted = { readonly plaintext: Buffer } | { readonly error: string };

/** Splits `MOUNT/NAME` or `MOUNT/keys/NAME`. Throws `SetupError`. */
export function parseKeyName(text: string): KeyName {
  const segments = trimAround(text, "/").split("/");
  const name = segments.pop() ?? "";
  if (segments.length > 1 && segments.at(-1) === "keys") segments.pop();
  if (segments.length === 0 || [...segments, name].some((segment) => /^\.{0,2}$/.test(segment))) {
    throw new SetupError(`"${text}" is not a transit key: give MOUNT/NAME, such as transit/kubernetes`);
  }
  return { mount: segments.join("/"), name };
}

/** The methods throw `CallError`, which names the path. */
export class TransitKey {
  /** `MOUNT/NAME`. */
  readonly path: string;
  readonly #delivery: Pick<Delivery, "call">;
  readonly #key: KeyName;

  constructor(delivery: Pick<Delivery, "call">, key: KeyName) {
    this.path = `${key.mount}/${key.name}`;
    this.#delivery = delivery;
    this.#key = key;
  }

  async describe(deadlineMs?: number): Promise<KeyDescription> {
    const { type, keys, auto_rotate_period: period } = await this.#call("keys", undefined, deadlineMs);
    const versions = Object.entries(isRecord(keys) ? keys : {}).map(([version, about]) => ({
      version: Number(version),
      createdMs: isRecord(about) ? Date.parse(String(about["creation_time"])) : Number(about) * 1000,
      publicKey: isRecord(about) ? String(about["public_key"]) : "",
    }));
    versions.sort((a, b) => b.version - a.version);
    return { type: String(type), rotationMs: Number(period ?? 0) * 1000, versions };
  }

  /** This also rotates a key whose period has passed. */
  async encrypt(plaintext: Uint8Array, deadlineMs?: number): Promise<{ ciphertext: string; version: number }> {
    const data = await this.#call("encrypt", { plaintext: Buffer.from(plaintext).toString("base64") }, deadlineMs);
    return { ciphertext: String(data["ciphertext"]), version: Number(data["key_version"]) };
  }

  async decrypt(ciphertext: string, deadlineMs?: number): Promise<Buffer> {
    return Buffer.from(String((await this.#call("decrypt", { ciphertext }, deadlineMs))["plaintext"]), "base64");
  }

  /** `label` is the associated data of all ciphertexts. */
  async decryptEach(ciphertexts: readonly string[], label: Uint8Array): Promise<Decrypted[]> {
    const associated_data = Buffer.from(label).toString("base64");
    const batch_input = ciphertexts.map((ciphertext) => ({ ciphertext, associated_data }));
    const results = (await this.#call("decrypt", { batch_input }))["batch_results"] as readonly JsonObject[];
    return results.map(({ error, plaintext }) =>
      typeof error === "string" ? { error } : { plaintext: Buffer.from(String(plaintext), "base64") },
    );
  }

  async #call(operation: string, data: JsonObject | undefined, deadlineMs?: number): Promise<JsonObject> {
    const path = `${this.#key.mount}/${operation}/${this.#key.name}`;
    const request = { method: data ? "POST" : "GET", path, data } as const;
    const body = await this.#delivery.call(request, { deadlineMs }).catch((error: unknown) => {
      // A batch whose items fail has the status 400.
      const reply = replyOf(error);
      const failed = reply?.status === 400 ? parseObject(fromUtf8(reply.body)) : undefined;
      if (isRecord(failed?.["data"])) return failed;
      throw error instanceof CallError ? callErrorAbout(path, error) : error;
    });
    if (!isRecord(body["data"])) throw new ResponseError(`${path} returned no data`);
    return body["data"] as JsonObject;
  }
}
