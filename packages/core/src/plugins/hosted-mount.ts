/** One mount at the leader, with one program and one set of options. It starts its instance again after a failure. */
import {
  type LogicalStorage,
  OUTSIDE_LIMIT_MS,
  type PluginAnswer,
  type PluginCall,
  type PluginInstance,
  type PluginMount,
  type PluginPaths,
  type RegisteredPlugin,
  refused,
} from "@strongroom/logical";
import { asError, present, type RuntimeParts, StrongroomError, toHex } from "@strongroom/runtime";
import type { Transaction } from "@strongroom/storage";
import { accountIn, type Budgets, NEVER_ABORTED } from "../budgets/budgets.ts";
import { enterNamespace, ROOT_NAMESPACE } from "../common/namespace.ts";
import { isAuthMount, type MountEntry } from "../mounts/mount-entry.ts";
import type { Mount } from "../mounts/mount-table.ts";
import type { NamespaceStore } from "../namespaces/namespace-store.ts";
import type { PluginHosting } from "../node/plugin-links.ts";
import { answerLost, notRunning, refusedCall } from "./failures.ts";
import { HostedRows } from "./hosted-rows.ts";
import { loginWithLockout } from "./login-lockout.ts";
import { type PluginSystemParts, pluginSystem } from "./plugin-system.ts";
import { accessTo, type PathAccess } from "./special-paths.ts";
import { within } from "./within.ts";

const FIRST_PAUSE_MS = 250;
const LONGEST_PAUSE_MS = 60_000;
const PERIODIC_MS = 60_000;
/** The time that calls under way have to finish when their instance ends. A cut call can orphan a credential. */
const DRAIN_MS = 5_000;
/** A plugin that hangs must not hold the connections and the memory that other mounts need. */
const MAX_CALLS = 256;

export interface HostedMountParts extends PluginSystemParts, RuntimeParts {
  readonly hosting: PluginHosting;
  readonly namespaces: NamespaceStore;
  readonly budgets: Pick<Budgets, "pacer">;
}

/** What an instance is started from. */
export interface Placement {
  readonly mount: Mount;
  readonly program: RegisteredPlugin;
  readonly term: number;
}

interface Running {
  readonly instance: PluginInstance;
  readonly rows: HostedRows;
}

export class HostedMount {
  /** The newest that the host has seen. */
  mount: Mount;
  readonly #parts: HostedMountParts;
  readonly #placement: Placement;
  /** Settles when the mount's previous instance has ended. */
  #previous: Promise<void>;
  /** Is a text if the start has failed. */
  #running: Promise<Running | string> | undefined;
  #rows: HostedRows | undefined;
  #pauseMs = 0;
  #retryAtMs = Number.POSITIVE_INFINITY;
  #periodicAtMs: number;
  readonly #calls = new Set<Promise<unknown>>();
  #ending: Promise<void> | undefined;

  constructor(parts: HostedMountParts, placement: Placement, previous: Promise<void>) {
    this.mount = placement.mount;
    this.#parts = parts;
    this.#placement = placement;
    this.#previous = previous;
    this.#periodicAtMs = parts.clock.monotonicMs() + PERIODIC_MS;
  }

  get isIdle(): boolean {
    return this.#calls.size === 0;
  }

  /** False if the instance must be replaced to serve this placement. Other settings reach it while it runs. */
  serves({ mount: { entry }, program, term }: Placement): boolean {
    const own = this.#placement;
    const before = own.mount.entry;
    const isSame =
      entry === before ||
      (entry.restoredAt === before.restoredAt && JSON.stringify(entry.options) === JSON.stringify(before.options));
    return isSame && term === own.term && program.revision === own.program.revision;
  }

  /** Starts the instance if that is due, and has it do its periodic work. */
  keepRunning(): void {
    const { clock, logger } = this.#parts;
    void this.#current();
    if (clock.monotonicMs() < this.#periodicAtMs) return;
    this.#periodicAtMs = clock.monotonicMs() + PERIODIC_MS;
    void this.call({ kind: "periodic" }, clock.monotonicMs() + OUTSIDE_LIMIT_MS).then((answer) => {
      if (answer.kind !== "error" || answer.reason === "not-running") return;
      logger.warn("the periodic work of a plugin has failed", { mount: this.mount.entry.path, reason: answer.message });
    });
  }

  /** Never rejects. The call begins by the deadline, or not at all. `access` is what the client of a request has had to prove. */
  call(call: PluginCall, deadlineMs: number, access?: PathAccess): Promise<PluginAnswer> {
    if (this.#calls.size >= MAX_CALLS && call.kind !== "revoke") {
      return Promise.resolve(refusedCall(429, `the plugin of this mount has ${MAX_CALLS} calls under way; try again`));
    }
    const answer = this.#call(call, deadlineMs, access).finally(() => this.#calls.delete(answer));
    this.#calls.add(answer);
    return answer;
  }

  /** `drains`: calls under way may finish first. Never rejects. */
  end({ drains }: { readonly drains: boolean }): Promise<void> {
    this.#ending ??= (async () => {
      if (drains && !this.isIdle) await within(this.#parts.timers, DRAIN_MS, Promise.allSettled(this.#calls));
      await this.#stop();
    })();
    return this.#ending;
  }

  async #call(call: PluginCall, deadlineMs: number, access: PathAccess | undefined): Promise<PluginAnswer> {
    const { clock, timers, store } = this.#parts;
    const waitMs = Math.max(1, deadlineMs - clock.monotonicMs());
    const running = (await within(timers, waitMs, this.#current())) ?? "the plugin has not started in time";
    if (typeof running === "string") return notRunning(running);
    const { instance, rows } = running;
    // A client's short deadline must not cut the call: that would orphan a credential, and count as a hang.
    const endMs = clock.monotonicMs() + OUTSIDE_LIMIT_MS;
    const leftMs = (): number => Math.max(1, endMs - clock.monotonicMs());
    if (!("request" in call)) return instance.call(call, leftMs());
    if (accessTo(instance.specialPaths, call.request.path) !== access) {
      return notRunning("the plugin has just changed who may use this path; try again");
    }
    if (call.kind !== "request" || access !== "unauthenticated" || !isAuthMount(this.mount.entry)) {
      return instance.call(call, leftMs());
    }
    const parts = { rows, mount: this.mount.info, nowMs: () => store.logTimeMs() };
    return loginWithLockout({ ...parts, call: (each) => instance.call(each, leftMs()) }, call.request).catch(
      (error: unknown) => answerLost(`the login could not be counted: ${reasonOf(error)}`),
    );
  }

  #current(): Promise<Running | string> {
    if (this.#ending !== undefined) return Promise.resolve("the plugin is being replaced; try again");
    if (this.#running === undefined || this.#parts.clock.monotonicMs() >= this.#retryAtMs) {
      this.#retryAtMs = Number.POSITIVE_INFINITY;
      this.#running = this.#start().catch((error: unknown) => this.#failed(error));
    }
    return this.#running;
  }

  async #start(): Promise<Running> {
    const { hosting, store, entropy } = this.#parts;
    await this.#previous;
    if (this.#ending !== undefined) throw refused("the plugin is being replaced; try again");
    const rows: HostedRows = new HostedRows({
      store,
      term: this.#placement.term,
      instanceId: toHex(entropy.bytes(16)),
      storageOf: (tx) => this.#storageOf(tx),
      pacerOf: () => this.#pacer(),
      onUnknownOutcome: () => {
        if (this.#rows === rows) this.#previous = this.#stop();
      },
    });
    await rows.claim();
    const system = pluginSystem(this.#parts, {
      mount: () => this.mount.info,
      read: (body) => rows.read((_storage, tx) => body(tx)),
      write: (body) => rows.write((_storage, tx) => body(tx)),
    });
    let instance: PluginInstance | undefined;
    try {
      const backends = await hosting.backends();
      instance = await backends.start(this.#placement.program, { ...describedMount(this.mount.entry), rows, system });
      await this.#recordRunning(rows, instance.specialPaths);
    } catch (error) {
      rows.close();
      await instance?.end();
      throw error;
    }
    this.#rows = rows;
    this.#pauseMs = 0;
    return { instance, rows };
  }

  #failed(error: unknown): string {
    const { clock, logger } = this.#parts;
    this.#pauseMs = Math.min(Math.max(FIRST_PAUSE_MS, 2 * this.#pauseMs), LONGEST_PAUSE_MS);
    this.#retryAtMs = clock.monotonicMs() + this.#pauseMs;
    if (this.#ending === undefined) {
      const fields = { mount: this.mount.entry.path, pauseMs: this.#pauseMs, error: asError(error) };
      logger.warn("the plugin of a mount has not started; trying again", fields);
    }
    return reasonOf(error);
  }

  async #stop(): Promise<void> {
    const [previous, starting] = [this.#previous, this.#running];
    this.#running = undefined;
    this.#rows = undefined;
    await previous;
    const running = await starting;
    if (typeof running !== "object") return;
    await running.instance.end();
    running.rows.close();
  }

  /** Stores what has started, so that each node routes by its paths. */
  async #recordRunning(rows: HostedRows, paths: PluginPaths): Promise<void> {
    const { mounts } = this.#parts;
    const { version, sha256 } = this.#placement.program;
    const running = { version, sha256, paths };
    await rows.write((_storage, tx) => {
      const entry = mounts.all(tx, "read").entries.enabled(this.mount.entry.uuid);
      if (entry?.plugin === undefined || JSON.stringify(entry.plugin.running) === JSON.stringify(running)) return;
      const changed = { ...entry, plugin: { ...entry.plugin, running } };
      mounts.change(tx, (state) => ({
        ...state,
        mounts: state.mounts.map((other) => (other.uuid === entry.uuid ? changed : other)),
      }));
    });
  }

  /** A disabled mount lends its rows only while the last calls and revocations run. */
  #storageOf(tx: Transaction): LogicalStorage {
    const { mounts, namespaces } = this.#parts;
    const { entry } = this.mount;
    const { entries } = mounts.all(tx, "read");
    const isKept = !this.isIdle && (entries.find(entry.uuid) ?? entries.trashed(entry.uuid)) !== undefined;
    const namespace = namespaces.tree(tx, "read").ownerOf(entry);
    if (namespace === undefined || (entries.enabled(entry.uuid) === undefined && !isKept)) {
      throw refused(`the mount ${entry.path} was disabled`);
    }
    return mounts.storage(enterNamespace(tx, namespace), this.mount);
  }

  #pacer(): Transaction["pacer"] {
    const { budgets, namespaces } = this.#parts;
    const { entry } = this.mount;
    const account = accountIn(namespaces.latest.ownerOf(entry) ?? ROOT_NAMESPACE, entry.uuid);
    return budgets.pacer(account, { signal: NEVER_ABORTED });
  }
}

export function describedMount(entry: MountEntry): Omit<PluginMount, "rows" | "system"> {
  const { type, accessor, options, plugin } = entry;
  const { backendUuid } = present(plugin, "the mount is a plugin's");
  return { kind: isAuthMount(entry) ? "auth" : "secret", backendUuid, type, accessor, options };
}

/** Only errors of this program are known to contain no secret. */
export function reasonOf(error: unknown): string {
  return error instanceof StrongroomError ? error.message : "internal error";
}
