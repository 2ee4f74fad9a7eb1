/** One setup of a mount in one process. It ends with that process at the latest. */
import type { PluginAnswer, PluginCall, PluginMount, PluginPaths } from "@strongroom/logical";
import { Backend, Events, Observations, Storage, SystemView } from "@strongroom/proto/plugins";
import { asError, type Logger, LogicalError, randomUuid } from "@strongroom/runtime";
import { routesOf } from "../process/callback-server.ts";
import { withoutSecrets } from "../process/known-secrets.ts";
import type { PluginProcess } from "../process/plugin-process.ts";
import type { PluginRuntime } from "../process/plugin-runtime.ts";
import { answerOf, existenceOf } from "./answer.ts";
import { secretsIn } from "./call-secrets.ts";
import { MountStorage } from "./mount-storage.ts";
import { ERROR_TYPE } from "./refusal.ts";
import { requestOf } from "./request.ts";
import { systemView } from "./system-view.ts";

/** A plugin may convert all of its rows while it is set up. */
const SETUP_MS = 60_000;
const CLEANUP_MS = 3000;
/** Clients without a token send secrets too, so those of a call are kept only briefly. */
const SECRET_LINGER_MS = 2000;
const MAX_REASON_LENGTH = 1000;
const MAX_SPECIAL_PATHS = 1024;
const MAX_PATTERN_LENGTH = 1024;

const KINDS: Readonly<Record<number, PluginMount["kind"]>> = { 1: "secret", 2: "auth" };
const NOUNS = { secret: "a secrets engine", auth: "an auth method" } as const;

export class Session {
  readonly process: PluginProcess;
  readonly #mount: PluginMount;
  readonly #logger: Logger;
  readonly #multiplexId: string;
  readonly #storage: MountStorage;
  #socket: { close(): void } | undefined;
  /** `unknown` lasts until the plugin has answered `Setup`. */
  #backend: "absent" | "unknown" | "present" = "absent";
  #closing: Promise<void> | undefined;

  constructor(process: PluginProcess, mount: PluginMount, runtime: PluginRuntime) {
    this.process = process;
    this.#mount = mount;
    this.#logger = runtime.parts.logger.child({ plugin: process.program.name, mount: mount.accessor });
    this.#multiplexId = randomUuid(runtime.parts.entropy);
    this.#storage = new MountStorage(mount.rows, this.#logger, () => {
      process.kill("the outcome of one of its writes is unknown");
    });
  }

  /** Call `close` even if this throws. */
  async open(signal: AbortSignal): Promise<PluginPaths> {
    const { process } = this;
    const { kind, options: config, backendUuid, system } = this.#mount;
    const socket = await process.serve([
      ...routesOf(Storage, this.#storage.handlers),
      ...routesOf(SystemView, systemView(system)),
      ...routesOf(Events, { sendEvent: () => ({}) }),
      ...routesOf(Observations, { recordObservation: () => ({}) }),
    ]);
    this.#socket = socket;
    const options = { multiplexId: this.#multiplexId, timeoutMs: SETUP_MS, signal };
    signal.throwIfAborted();
    this.#backend = "unknown";
    const { err } = await process.call(
      Backend.method.setup,
      { brokerId: socket.brokerId, config, backendUuid },
      options,
    );
    this.#backend = err === "" ? "present" : "absent";
    if (err !== "") throw this.#notSetUp(err);
    const { type } = await process.call(Backend.method.type, {}, options);
    if (KINDS[type] !== kind) throw this.#notSetUp(`it is not ${NOUNS[kind]}`);
    const { paths } = await process.call(Backend.method.specialPaths, {}, options);
    const { root: sudo = [], unauthenticated = [] } = paths ?? {};
    const patterns = [...sudo, ...unauthenticated];
    if (patterns.length > MAX_SPECIAL_PATHS || patterns.some(({ length }) => length > MAX_PATTERN_LENGTH)) {
      throw this.#notSetUp("its special paths are too many or too long");
    }
    const { err: failure } = await process.call(Backend.method.initialize, {}, options);
    if (this.#storage.hasFailed) throw this.#notSetUp("its rows could not be read");
    if (failure !== undefined && failure.errType !== ERROR_TYPE.unsupportedOperation) {
      // The mount serves all the same, as in Vault. Otherwise no operator could correct the settings that cause this.
      this.#logger.warn("a plugin could not initialize its mount", { error: this.#shown(failure.errMsg) });
    }
    return { sudo, unauthenticated };
  }

  /** Throws `PluginError` or `InvalidAnswer`. */
  async call(call: PluginCall, timeoutMs: number): Promise<PluginAnswer> {
    const { type, accessor, kind, system } = this.#mount;
    const request = requestOf(call);
    request.mountPoint = system.settings().path;
    request.mountType = type;
    request.mountAccessor = accessor;
    const options = { multiplexId: this.#multiplexId, timeoutMs };
    const secrets = [request.data, request.secret?.internalData, request.auth?.internalData].flatMap(secretsIn);
    const releases = secrets.map((secret) => this.process.secrets.add(secret, SECRET_LINGER_MS));
    try {
      const answer =
        call.kind === "exists"
          ? existenceOf(await this.process.call(Backend.method.handleExistenceCheck, { request }, options))
          : answerOf(call, await this.process.call(Backend.method.handleRequest, { request }, options), kind);
      // An error also reaches the audit records and the log. With the secrets of other calls removed too, a client could
      // test its guesses of them.
      return answer.kind === "error" ? { ...answer, message: withoutSecrets(answer.message, secrets) } : answer;
    } finally {
      for (const release of releases) release();
    }
  }

  close(): Promise<void> {
    this.#closing ??= this.#close();
    return this.#closing;
  }

  async #close(): Promise<void> {
    // A backend that stays in a shared process could go on changing other systems by its own timers.
    if (this.process.isRunning && !(await this.#cleanUp())) {
      this.process.kill("it has not ended one of its mounts");
      await this.process.ended;
    }
    await this.#storage.close();
    this.#socket?.close();
  }

  /** Returns true if the process surely has no backend for this mount any more. */
  async #cleanUp(): Promise<boolean> {
    if (this.#backend !== "present") return this.#backend === "absent";
    try {
      await this.process.call(Backend.method.cleanup, {}, { multiplexId: this.#multiplexId, timeoutMs: CLEANUP_MS });
      return true;
    } catch (error) {
      this.#logger.debug("a plugin has not cleaned up", { error: asError(error) });
      return false;
    }
  }

  #notSetUp(reason: string): LogicalError {
    const message = `the plugin ${this.process.program.name} cannot serve the mount: ${this.#shown(reason)}`;
    return new LogicalError("external_error", message);
  }

  #shown(text: string): string {
    return this.process.secrets.quote(text, MAX_REASON_LENGTH);
  }
}
