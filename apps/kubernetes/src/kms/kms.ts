/** `strongroom kubernetes kms`: encrypts the API server's seeds with a transit key. */
import { KeyManagementService } from "@strongroom/proto/kubernetes";
import { asError, equalBytes, fromUtf8, sleep, utf8 } from "@strongroom/runtime";
import { SetupError } from "../cluster/errors.ts";
import { type Program, type ProgramOptions, runProgram } from "../cluster/program.ts";
import { type Handlers, serve, socketPathOf } from "../plugin/socket-server.ts";
import { connect, type UpstreamSettings } from "../upstream/settings.ts";
import { parseKeyName, TransitKey } from "../upstream/transit-key.ts";
import { callCounter } from "./kms-metrics.ts";

export interface KmsOptions extends ProgramOptions, UpstreamSettings {
  readonly endpoint: string;
  /** `MOUNT/NAME`. */
  readonly key: string;
}

const PROBE = utf8("health check");
const RECHECK_MS = 2000;
const MAX_REQUEST_MS = 5000;
/** The API server should get the reason of a failure before its own time is up. */
const REPLY_MARGIN_MS = 200;

/** Runs until SIGTERM or SIGINT. Throws `SetupError` if it cannot start. */
export function runKms(options: KmsOptions): Promise<void> {
  return runProgram(options, async (program) => {
    const [path, keyName] = [socketPathOf(options.endpoint), parseKeyName(options.key)];
    if (options.login.method === "kubernetes") {
      throw new SetupError("the API server needs this plugin to start, so the login cannot depend on Kubernetes");
    }
    const delivery = connect(options, program.logger);
    try {
      const plugin = new Plugin(program, new TransitKey(delivery, keyName));
      const close = await serve(path, KeyManagementService, plugin.handlers());
      program.logger.info("listening", { endpoint: path });
      await plugin.watchHealth();
      close();
    } finally {
      await delivery.close({ revoke: true });
    }
  });
}

class Plugin {
  readonly #program: Program;
  readonly #key: TransitKey;
  /** The key id of the last check, if it succeeded. */
  #keyId: string | undefined;
  #reported = "";

  constructor(program: Program, key: TransitKey) {
    this.#program = program;
    this.#key = key;
  }

  handlers(): Handlers<typeof KeyManagementService> {
    return {
      status: (_request, deadlineMs) =>
        this.#counted("status", "", async () => ({
          version: "v2",
          healthz: "ok",
          keyId: await this.#check(deadlineMs),
        })),
      encrypt: ({ plaintext, uid }, deadlineMs) =>
        this.#counted("encrypt", uid, async () => {
          const { ciphertext, keyId } = await this.#encrypt(plaintext, deadlineMs);
          return { ciphertext: utf8(ciphertext), keyId };
        }),
      // The ciphertext names its version. Without a look at the key id, the mount may move and the key be copied.
      decrypt: ({ ciphertext, uid }, deadlineMs) =>
        this.#counted("decrypt", uid, async () => ({
          plaintext: await this.#key.decrypt(fromUtf8(ciphertext), this.#left(deadlineMs)),
        })),
    };
  }

  /** Checks the key while the plugin is not ready, until the program stops. Otherwise the API server's polls do that. */
  async watchHealth(): Promise<void> {
    const { stop, timers } = this.#program;
    while (!stop.aborted) {
      if (this.#keyId === undefined) await this.#check(Number.POSITIVE_INFINITY).catch(() => undefined);
      await sleep(timers, RECHECK_MS, stop);
    }
  }

  /** Also decrypts: a policy that forbids it would otherwise show only when the API server restarts. */
  async #check(deadlineMs: number): Promise<string> {
    const { logger } = this.#program;
    try {
      const { ciphertext, keyId } = await this.#encrypt(PROBE, deadlineMs);
      const plaintext = await this.#key.decrypt(ciphertext, this.#left(deadlineMs));
      if (!equalBytes(plaintext, PROBE)) throw new SetupError(`${this.#key.path} did not return what it encrypted`);
      if (keyId !== this.#keyId) logger.info("the key works", { key_id: keyId });
      [this.#keyId, this.#reported] = [keyId, ""];
      return keyId;
    } catch (thrown) {
      const error = asError(thrown);
      if (error.message !== this.#reported) logger.warn("the key cannot be used", { error });
      [this.#keyId, this.#reported] = [undefined, error.message];
      throw error;
    } finally {
      this.#program.setReady(this.#keyId !== undefined);
    }
  }

  /**
   * The id contains the version's time of creation. If Strongroom is restored or the key is made anew, a number can
   * name another key, and the API server must then stop using a seed that it could not decrypt again.
   */
  async #encrypt(plaintext: Uint8Array, deadlineMs: number): Promise<{ ciphertext: string; keyId: string }> {
    // Reading comes first, since encrypting would create a missing key if the policy allows that.
    const before = await this.#key.describe(this.#left(deadlineMs));
    const { ciphertext, version } = await this.#key.encrypt(plaintext, this.#left(deadlineMs));
    const isKnown = before.versions[0]?.version === version;
    const { versions } = isKnown ? before : await this.#key.describe(this.#left(deadlineMs));
    const createdMs = versions.find((one) => one.version === version)?.createdMs;
    if (createdMs === undefined) throw new SetupError(`${this.#key.path} has no version ${version}`);
    return { ciphertext, keyId: `${this.#key.path}:v${version}:${Math.floor(createdMs / 1000)}` };
  }

  async #counted<Result>(method: string, uid: string, work: () => Promise<Result>): Promise<Result> {
    const { metrics, logger } = this.#program;
    try {
      const result = await work();
      callCounter(metrics, { method, result: "ok" }).add();
      return result;
    } catch (error) {
      callCounter(metrics, { method, result: "error" }).add();
      if (method !== "status") logger.warn("a call failed", { method, uid, error: asError(error) });
      throw error;
    }
  }

  #left(deadlineMs: number): number {
    return Math.min(MAX_REQUEST_MS, Math.max(1, deadlineMs - this.#program.clock.wallMs() - REPLY_MARGIN_MS));
  }
}
