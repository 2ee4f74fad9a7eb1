/** Encrypts with a key of an HSM, through its PKCS #11 library in a process of its own. */
import type { ChildProcess } from "node:child_process";
import { asError, copyBytes } from "@strongroom/runtime";
import { KeyServiceError } from "../../errors.ts";
import type { EncryptedBytes, KeyService, KeyServiceParts } from "../key-service.ts";
import type { Pkcs11Reply, Pkcs11Request } from "./pkcs11-messages.ts";
import { readSettings } from "./pkcs11-settings.ts";

type Question = Pkcs11Request extends infer R ? (R extends unknown ? Omit<R, "id" | "settings"> : never) : never;

export class Pkcs11KeyService implements KeyService {
  readonly #parts: KeyServiceParts;
  readonly #waiting = new Map<number, PromiseWithResolvers<Uint8Array>>();
  #process: ChildProcess | undefined;
  #nextId = 1;
  /** A PIN that the token rejected. Tokens lock themselves after a few wrong ones, so it is not sent again. */
  #rejectedPin: string | undefined;
  /** True after a failed call. A library may keep its fault, or its view of the tokens, until it is loaded again. */
  #hasFailed = false;

  constructor(parts: KeyServiceParts) {
    this.#parts = parts;
    readSettings(parts.settings);
    this.#keyId();
  }

  async encrypt(plaintext: Uint8Array, signal: AbortSignal): Promise<EncryptedBytes> {
    const keyId = this.#keyId();
    return { keyId, ciphertext: await this.#ask({ type: "encrypt", keyId, plaintext }, signal) };
  }

  decrypt({ keyId, ciphertext }: EncryptedBytes, signal: AbortSignal): Promise<Uint8Array> {
    return this.#ask({ type: "decrypt", keyId, ciphertext }, signal);
  }

  /** The keys of a token have no versions. */
  isVersionOf(): boolean {
    return false;
  }

  close(): void {
    this.#end(new Error("closed"));
  }

  #keyId(): string {
    const { settings } = this.#parts;
    const [label, id] = [settings.text("key_label"), settings.text("key_id")?.toLowerCase().replace(/^0x/, "")];
    if (label === undefined && id === undefined)
      throw new KeyServiceError("misconfigured", "key_label or key_id must be set");
    return [...(id === undefined ? [] : [`id=${id}`]), ...(label === undefined ? [] : [`label=${label}`])].join(",");
  }

  async #ask(question: Question, signal: AbortSignal): Promise<Uint8Array> {
    const settings = readSettings(this.#parts.settings);
    if (settings.pin === this.#rejectedPin)
      throw new KeyServiceError("denied", "the token rejected this PIN before; it is not tried again until it changes");
    const id = this.#nextId++;
    const answer = Promise.withResolvers<Uint8Array>();
    this.#waiting.set(id, answer);
    // The library may never return; only the end of its process stops the call.
    const abort = (): void => this.#end(asError(signal.reason));
    signal.addEventListener("abort", abort, { once: true });
    try {
      const child = this.#connected();
      // Keeps this process alive only while it waits.
      child.ref();
      child.channel?.ref();
      child.send({ id, settings, ...question } satisfies Pkcs11Request);
      return await answer.promise;
    } catch (error) {
      this.#hasFailed = true;
      if (error instanceof KeyServiceError && error.problem === "denied") this.#rejectedPin = settings.pin;
      throw error;
    } finally {
      signal.removeEventListener("abort", abort);
      this.#waiting.delete(id);
      if (this.#waiting.size === 0) {
        if (this.#hasFailed) this.close();
        this.#hasFailed = false;
        this.#process?.unref();
        this.#process?.channel?.unref();
      }
    }
  }

  #connected(): ChildProcess {
    if (this.#process !== undefined) return this.#process;
    const child = this.#parts.startPkcs11Process();
    this.#process = child;
    child.on("message", (reply: Pkcs11Reply) => {
      const waiting = this.#waiting.get(reply.id);
      if (reply.type === "done") waiting?.resolve(copyBytes(reply.result));
      else waiting?.reject(new KeyServiceError(reply.problem, reply.message));
    });
    const ended = (reason: Error): void => {
      if (this.#process === child) this.#end(reason);
    };
    child.on("error", ended);
    child.once("exit", (code, by) => ended(new Error(`the process of the HSM's library ended (${by ?? code})`)));
    return child;
  }

  #end(reason: Error): void {
    const child = this.#process;
    this.#process = undefined;
    child?.kill("SIGKILL");
    for (const { reject } of this.#waiting.values()) reject(new KeyServiceError("unreachable", reason.message));
  }
}
