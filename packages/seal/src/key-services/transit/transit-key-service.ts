/**
 * Encrypts with a key of the transit engine of a Vault, an OpenBao or another Strongroom. Renews its token, so that one
 * with a period lasts for as long as this node runs.
 */

import { keyServiceApi, post } from "@strongroom/cloud/tokens";
import { type Json, objectOf, VAULT } from "@strongroom/network/provider";
import type { ClientTls } from "@strongroom/network/tls";
import { asError, type Cancel, fromUtf8, trimAround, trimEnd, utf8 } from "@strongroom/runtime";
import { KeyServiceError } from "../../errors.ts";
import type { EncryptedBytes, KeyService, KeyServiceParts } from "../key-service.ts";

const RENEWAL_TIMEOUT_MS = 10_000;
/** Of the token's lifetime, before it is renewed. */
const RENEWAL_PART = 0.5;
const RENEWAL_MIN_MS = 1_000;
const RENEWAL_MAX_MS = 24 * 3_600_000;
const RENEWAL_RETRY_MS = 60_000;

export class TransitKeyService implements KeyService {
  readonly #parts: KeyServiceParts;
  readonly #api = keyServiceApi({ ...VAULT, name: "the server" });
  readonly #address: string;
  readonly #mount: string;
  readonly #key: string;
  readonly #closed = new AbortController();
  #cancelRenewal: Cancel = () => {};
  /** The token that the latest renewal was for. */
  #renewed: string | undefined;

  constructor(parts: KeyServiceParts) {
    const { settings } = parts;
    this.#parts = parts;
    this.#address = trimEnd(settings.required("address"), "/");
    this.#mount = trimAround(settings.text("mount_path") ?? "transit", "/");
    this.#key = settings.required("key_name");
    // Refuses a file that is missing at the start.
    this.#tls();
    if (settings.boolean("tls_skip_verify") && /^https:/i.test(this.#address))
      parts.logger.warn(
        "the transit seal does not verify the server's certificate, so its token and the unseal key can be intercepted; remove tls_skip_verify and VAULT_SKIP_VERIFY",
        { address: this.#address },
      );
    if (this.#renews()) void this.#renew();
  }

  async encrypt(plaintext: Uint8Array, signal: AbortSignal): Promise<EncryptedBytes> {
    const ciphertext = await this.#use("encrypt", { plaintext: Buffer.from(plaintext).toString("base64") }, signal);
    return { keyId: `${this.#key}:${ciphertext.split(":")[1] ?? ""}`, ciphertext: utf8(ciphertext) };
  }

  async decrypt({ ciphertext }: EncryptedBytes, signal: AbortSignal): Promise<Uint8Array> {
    const plaintext = await this.#use("decrypt", { ciphertext: fromUtf8(ciphertext) }, signal);
    return Uint8Array.from(Buffer.from(plaintext, "base64"));
  }

  close(): void {
    this.#closed.abort(new Error("closed"));
    this.#cancelRenewal();
    this.#api.close();
  }

  /** The text that `operation` returns. */
  async #use(operation: "encrypt" | "decrypt", body: object, signal: AbortSignal): Promise<string> {
    const path = `${this.#mount}/${operation}/${encodeURIComponent(this.#key)}`;
    // A new token has a lifetime of its own, which may end before the next renewal of the old one.
    if (this.#renews() && this.#parts.settings.required("token") !== this.#renewed) void this.#renew();
    const text = objectOf((await this.#send(path, body, signal))["data"])[
      operation === "encrypt" ? "ciphertext" : "plaintext"
    ];
    if (typeof text === "string") return text;
    throw new KeyServiceError("wrong_key", `${path} does not answer like a transit engine`);
  }

  async #send(path: string, body: object, signal: AbortSignal): Promise<Json> {
    const { settings } = this.#parts;
    const namespace = settings.text("namespace");
    // Read each time: an agent may replace the file that has it.
    const headers = {
      ...(settings.has("token") ? { "X-Vault-Token": settings.required("token") } : {}),
      "X-Vault-Request": "true",
      ...(namespace === undefined ? {} : { "X-Vault-Namespace": namespace }),
    };
    return post(this.#api, { url: `${this.#address}/v1/${path}`, headers, body, tls: this.#tls() }, signal);
  }

  /** Reads the files for each request, so that a renewed certificate takes effect without a signal or a restart. */
  #tls(): ClientTls {
    const { settings } = this.#parts;
    const [ca, cert, key] = ["tls_ca_cert", "tls_client_cert", "tls_client_key"].map((name) => {
      const path = settings.text(name);
      const pem = path && settings.file(path, name).toString();
      // An empty CA would stand for the system's authorities.
      if (pem === "") throw new KeyServiceError("misconfigured", `${name} names an empty file`);
      return pem;
    });
    return {
      ca,
      cert,
      key,
      serverName: settings.text("tls_server_name"),
      insecure: settings.boolean("tls_skip_verify"),
    };
  }

  /** Without a token of its own, the seal talks to a proxy that adds and renews one. */
  #renews(): boolean {
    const { settings } = this.#parts;
    return !settings.boolean("disable_renewal") && settings.has("token");
  }

  /** Repeats itself until the service is closed, or the token turns out to live as long as it can. Never rejects. */
  async #renew(): Promise<void> {
    const { settings, timers, logger } = this.#parts;
    let isReplaced = false;
    this.#cancelRenewal();
    this.#cancelRenewal = () => {
      isReplaced = true;
    };
    const timeout = new AbortController();
    const cancel = timers.after(RENEWAL_TIMEOUT_MS, () => timeout.abort(new Error("no answer")));
    let nextMs = RENEWAL_RETRY_MS;
    try {
      this.#renewed = settings.required("token");
      const signal = AbortSignal.any([timeout.signal, this.#closed.signal]);
      const response = await this.#send("auth/token/renew-self", {}, signal);
      const auth = response["auth"] as { lease_duration?: number; renewable?: boolean } | undefined;
      const lifetimeMs = 1000 * (auth?.lease_duration ?? 0);
      if (lifetimeMs === 0 || auth?.renewable !== true) return;
      nextMs = Math.min(RENEWAL_MAX_MS, Math.max(RENEWAL_MIN_MS, lifetimeMs * RENEWAL_PART));
    } catch (thrown) {
      if (isReplaced) return;
      logger.warn("the token of the transit seal was not renewed; when it expires, this node cannot unseal itself", {
        address: this.#address,
        reason: asError(thrown).message,
      });
    } finally {
      cancel();
    }
    if (!isReplaced && !this.#closed.signal.aborted)
      this.#cancelRenewal = timers.after(nextMs, () => void this.#renew());
  }
}
