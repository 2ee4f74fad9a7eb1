/** One connection of the database engine, as an instance in a process of its plugin. */
import { timestampFromMs } from "@bufbuild/protobuf/wkt";
import {
  DatabasePluginError,
  type DatabasePluginFailure,
  type PluginCreation,
  type PluginCredential,
  type PluginDatabaseConnection,
  type PluginTarget,
  type PluginUser,
  type Wait,
} from "@strongroom/logical";
import { Database } from "@strongroom/proto/plugins";
import { untilAborted, utf8 } from "@strongroom/runtime";
import { HangCount } from "../process/hang-count.ts";
import { notRunning, PluginError } from "../process/plugin-error.ts";
import type { PluginProcess } from "../process/plugin-process.ts";
import type { CallOptions } from "../process/unary-client.ts";
import type { ProcessSlot } from "./process-slot.ts";

/** The engine's own wait ends a call before this. */
const CALL_LIMIT_MS = 30_000;
const MAX_USERNAME_LENGTH = 1024;
const CREDENTIAL_NUMBERS = { password: 0, rsa_private_key: 1 } as const;

export interface SlotPool {
  /** Returns the slot that the mount's connections to this plugin share. */
  sharedSlot(target: PluginTarget): ProcessSlot;
  /** Takes a slot out of the shared ones. Returns false if another connection has done so. */
  claim(target: PluginTarget, slot: ProcessSlot): boolean;
}

/** The settings in one process. */
interface Session {
  readonly process: PluginProcess;
  readonly multiplexId: string;
  /** Resolves when the plugin has accepted the settings. */
  readonly credentialTypes: Promise<readonly string[]>;
  readonly forgetSecrets: readonly (() => void)[];
}

let lastMultiplexId = 0;

export class DatabaseInstance implements PluginDatabaseConnection {
  readonly #target: PluginTarget;
  readonly #pool: SlotPool;
  readonly #hangs = new HangCount();
  /** The slot of a plugin that serves only one instance in each process. */
  #own: ProcessSlot | undefined;
  #session: Session | undefined;

  constructor(target: PluginTarget, pool: SlotPool) {
    this.#target = target;
    this.#pool = pool;
  }

  open(wait: Wait): Promise<readonly string[]> {
    return this.#inSession(wait, (session) => session.credentialTypes);
  }

  createUser(user: PluginUser & PluginCreation, wait: Wait): Promise<string> {
    const { type, value } = user.credential;
    const request = {
      // The engine's `username_template` makes the name of this part alone.
      nameParts: { displayName: user.username, roleName: user.role },
      credentialType: CREDENTIAL_NUMBERS[type],
      ...(type === "password" ? { password: value } : { publicKey: utf8(value) }),
      expiresAt: timestampFromMs(Math.ceil(user.expiresAtMs)),
      statements: { texts: [...user.statements] },
      rollbackStatements: { texts: [...user.rollback] },
    };
    return this.#change(wait, user.credential, async (process, options) => {
      const { username } = await process.call(Database.method.newUser, request, options);
      if (username !== "" && username.length <= MAX_USERNAME_LENGTH) return username;
      const happened = "has answered without a usable name for the new user";
      throw new PluginError(process.program, { reason: "invalid_answer", outcome: "unknown", happened });
    });
  }

  async changeCredential(user: PluginUser & { readonly credential: PluginCredential }, wait: Wait): Promise<void> {
    const { type, value } = user.credential;
    const statements = { texts: [...user.statements] };
    const request = {
      username: user.username,
      credentialType: CREDENTIAL_NUMBERS[type],
      ...(type === "password"
        ? { password: { password: value, statements } }
        : { publicKey: { pem: utf8(value), statements } }),
    };
    await this.#change(wait, user.credential, (process, options) =>
      process.call(Database.method.updateUser, request, options),
    );
  }

  async changeExpiry(user: PluginUser & { readonly expiresAtMs: number }, wait: Wait): Promise<void> {
    const expiry = {
      expiresAt: timestampFromMs(Math.ceil(user.expiresAtMs)),
      statements: { texts: [...user.statements] },
    };
    await this.#change(wait, undefined, (process, options) =>
      process.call(Database.method.updateUser, { username: user.username, expiry }, options),
    );
  }

  async dropUser({ username, statements }: PluginUser, wait: Wait): Promise<void> {
    await this.#change(wait, undefined, (process, options) =>
      process.call(Database.method.deleteUser, { username, statements: { texts: [...statements] } }, options),
    );
  }

  close(): void {
    if (this.#session !== undefined) this.#end(this.#session);
    this.#own?.retire();
  }

  #change<T>(
    wait: Wait,
    credential: PluginCredential | undefined,
    send: (process: PluginProcess, options: CallOptions) => Promise<T>,
  ): Promise<T> {
    return this.#inSession(wait, async ({ process, multiplexId }, slot) => {
      const { mark } = this.#hangs;
      const forget = credential?.type === "password" ? process.secrets.add(credential.value) : undefined;
      try {
        const answer = await send(process, { multiplexId, timeoutMs: CALL_LIMIT_MS, signal: wait.signal });
        this.#hangs.reset();
        return answer;
      } catch (error) {
        // The database may only be slow, so the calls of other connections can finish in the old process.
        if (this.#hangs.isHang(error, mark)) slot.retire();
        else if (error instanceof PluginError && error.reason === "refused") this.#hangs.reset();
        throw error instanceof PluginError ? new DatabasePluginError(failureOfChange(error), error) : error;
      } finally {
        forget?.();
      }
    });
  }

  /** Runs `work` once a process has the settings. */
  async #inSession<T>({ signal }: Wait, work: (session: Session, slot: ProcessSlot) => Promise<T>): Promise<T> {
    const late = () => notRunning(this.#target.plugin, { reason: "timed_out", happened: "has not connected in time" });
    try {
      return await this.#inProcess(signal, async (process, slot) => {
        const session = this.#session?.process === process ? this.#session : this.#begin(process);
        await untilAborted(session.credentialTypes, signal, late);
        return work(session, slot);
      });
    } catch (error) {
      if (!(error instanceof PluginError)) throw error;
      throw new DatabasePluginError(error.reason === "refused" ? "settings-refused" : "not-sent", error);
    }
  }

  /** Only a running process says whether it serves several instances. One that does not belongs to the first that claims it. */
  #inProcess<T>(signal: AbortSignal, work: (process: PluginProcess, slot: ProcessSlot) => Promise<T>): Promise<T> {
    if (this.#own?.isRetired) this.#own = undefined;
    const slot = this.#own ?? this.#pool.sharedSlot(this.#target);
    return slot.use(signal, (process) => {
      if (!process.isMultiplexed && this.#own === undefined && this.#pool.claim(this.#target, slot)) this.#own = slot;
      return process.isMultiplexed || this.#own === slot ? work(process, slot) : this.#inProcess(signal, work);
    });
  }

  #begin(process: PluginProcess): Session {
    const { settings, secrets, logsIn } = this.#target;
    const multiplexId = String(++lastMultiplexId);
    const forgetSecrets = secrets.map((secret) => process.secrets.add(secret));
    const credentialTypes = process
      .call(Database.method.initialize, { fields: settings, verify: logsIn }, { multiplexId, timeoutMs: CALL_LIMIT_MS })
      .then(({ fields }) => {
        const types = fields?.["supported_credential_types"];
        return Array.isArray(types) ? types.filter((type) => typeof type === "string") : ["password"];
      });
    const session = { process, multiplexId, credentialTypes, forgetSecrets };
    credentialTypes.catch(() => this.#end(session));
    this.#session = session;
    this.#hangs.reset();
    return session;
  }

  #end(session: Session): void {
    if (this.#session !== session) return;
    this.#session = undefined;
    const { process, multiplexId, credentialTypes, forgetSecrets } = session;
    // A process for one instance gets the next settings in their place, or ends.
    const close = async (): Promise<void> => {
      if (process.isMultiplexed)
        await process.call(Database.method.close, {}, { multiplexId, timeoutMs: CALL_LIMIT_MS });
    };
    void credentialTypes
      .then(close, close)
      // An instance that cannot be closed ends with its process.
      .catch(() => {})
      .finally(() => {
        for (const forget of forgetSecrets) forget();
      });
  }
}

function failureOfChange({ reason, outcome }: PluginError): DatabasePluginFailure {
  if (outcome === "not-done") return "not-sent";
  return reason === "refused" ? "change-refused" : "unanswered";
}
