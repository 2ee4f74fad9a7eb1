/**
 * Runs the one instance of each plugin's mount, in the leader's background worker (ADR 151). A plugin guards its rows only with
 * locks and caches in its own memory, so a second instance would let a credential for one use work twice.
 */
import type { Barrier } from "@strongroom/barrier";
import { type PluginAnswer, type RegisteredPlugin, refused } from "@strongroom/logical";
import { asError, type Cancel, NO_BYTES, orUndefined, present } from "@strongroom/runtime";
import { type Invalidation, runTransaction, type Transaction } from "@strongroom/storage";
import type { BackgroundTask } from "../background/background-work.ts";
import { changesEpoch, MOUNTS_EPOCH } from "../common/epochs.ts";
import { enterNamespace, lockedBy, ownerId } from "../common/namespace.ts";
import { findPlugin } from "../common/plugin-rows.ts";
import { readLocally } from "../common/read-locally.ts";
import type { MountEntry } from "../mounts/mount-entry.ts";
import type { MountPart } from "../mounts/mount-parts.ts";
import type { NamespaceKeys } from "../namespaces/namespace-keys.ts";
import { answerLost, notRunning } from "./failures.ts";
import {
  type Asked,
  idOf,
  MAX_MESSAGE_BYTES,
  openMessage,
  type Question,
  type Reply,
  sealMessage,
} from "./host-messages.ts";
import { describedMount, HostedMount, type HostedMountParts, type Placement, reasonOf } from "./hosted-mount.ts";
import { pluginObstacle } from "./plugin-obstacle.ts";
import { pluginSystem } from "./plugin-system.ts";
import { trialRows } from "./trial-rows.ts";

const WATCH_MS = 1_000;
const ELSEWHERE: Reply = { kind: "elsewhere" };

interface PluginHostParts extends HostedMountParts {
  readonly barrier: Barrier;
  readonly keys: NamespaceKeys;
}

/** `retired` says why a mount runs its plugin only to revoke leases. */
type Standing = (Placement & { readonly retired: string | undefined }) | { readonly obstacle: string };

export class PluginHost implements BackgroundTask {
  readonly name = "plugins";
  readonly everyMs = 60_000;
  readonly #parts: PluginHostParts;
  /** The keys of both maps are the UUIDs of mounts. */
  readonly #hosted = new Map<string, HostedMount>();
  readonly #ending = new Map<string, Promise<void>>();
  readonly #pluginsOfPart = new WeakMap<MountPart, readonly string[]>();
  #cancelWatch: Cancel | undefined;
  #isClosed = false;

  constructor(parts: PluginHostParts) {
    this.#parts = parts;
    parts.hosting.serve((payload) => this.#serve(payload));
  }

  wakesOn(event: Invalidation): boolean {
    return changesEpoch(event, MOUNTS_EPOCH);
  }

  async run(): Promise<void> {
    this.#follow();
  }

  standBy(): void {
    this.#stopWatching();
    for (const uuid of this.#hosted.keys()) this.#end(uuid, { drains: false });
  }

  close(): void {
    this.#isClosed = true;
    this.standBy();
  }

  /** Never rejects. */
  async answer({ question, term, timeoutMs }: Asked): Promise<Reply> {
    const { store, barrier, clock } = this.#parts;
    const deadlineMs = clock.monotonicMs() + timeoutMs;
    const leads = (): boolean =>
      !this.#isClosed && !barrier.sealed && store.isLeaderNode() && store.raftTerm() === term;
    try {
      if (!leads()) return ELSEWHERE;
      // A leader that has been replaced would answer from outdated rows and caches.
      if (!this.#isFreshFor(question)) (await store.linearizableSnapshot({ deadlineMs })).release();
      if (!leads()) return ELSEWHERE;
      if (question.kind === "trial") return await this.#tryOut(question.entry, deadlineMs);
      return await readLocally(store, (tx) => this.#call(tx, question, deadlineMs));
    } catch (error) {
      return leads() ? notRunning(reasonOf(error)) : ELSEWHERE;
    }
  }

  #isFreshFor(question: Question): boolean {
    if (question.kind === "trial" || question.readIndex === undefined) return false;
    using local = this.#parts.store.localSnapshot();
    return local.appliedIndex >= question.readIndex;
  }

  /** Starts and ends instances as the state says. It waits for none of them. */
  #follow(): void {
    readLocally(this.#parts.store, (tx) => {
      const uuids = new Set([...this.#enabledPlugins(tx), ...this.#hosted.keys()]);
      if (uuids.size === 0) this.#stopWatching();
      else this.#watch();
      for (const uuid of uuids) {
        const standing = this.#standingOf(tx, uuid);
        if ("obstacle" in standing) this.#end(uuid, { drains: true });
        else if (standing.retired === undefined) this.#hostedFor(standing).keepRunning();
        else if (this.#hosted.get(uuid)?.isIdle === true) this.#end(uuid, { drains: false });
      }
    });
  }

  /** Follows the state each second. A leader without plugins has no such timer. */
  #watch(): void {
    const { store, barrier, timers, logger } = this.#parts;
    this.#cancelWatch ??= timers.every(WATCH_MS, () => {
      try {
        if (store.isLeaderNode() && !barrier.sealed) this.#follow();
        else this.standBy();
      } catch (error) {
        logger.warn("background work failed; retrying", { task: this.name, error: asError(error) });
      }
    });
  }

  #stopWatching(): void {
    this.#cancelWatch?.();
    this.#cancelWatch = undefined;
  }

  /** An empty reply says that the question could not be opened: this node is sealed, or lacks its key so far. */
  async #serve(payload: Uint8Array): Promise<Uint8Array> {
    const { barrier } = this.#parts;
    const id = idOf(payload);
    const asked = orUndefined(() => openMessage(barrier, "plugin-question", id, payload) as Asked);
    if (asked === undefined) return NO_BYTES;
    const sealed = sealMessage(barrier, "plugin-reply", id, await this.answer(asked));
    if (sealed.length <= MAX_MESSAGE_BYTES) return sealed;
    return sealMessage(barrier, "plugin-reply", id, answerLost("the plugin's answer is larger than 15 MiB"));
  }

  #call(tx: Transaction, question: Question & { readonly kind: "call" }, deadlineMs: number): Promise<PluginAnswer> {
    const { mountUuid, call, access } = question;
    const standing = this.#standingOf(tx, mountUuid);
    if ("obstacle" in standing) throw refused(standing.obstacle);
    if (standing.retired !== undefined && call.kind !== "revoke") throw refused(standing.retired);
    return this.#hostedFor(standing).call(call, deadlineMs, access);
  }

  #enabledPlugins(tx: Transaction): readonly string[] {
    return this.#parts.mounts
      .all(tx, "read")
      .entries.parts.flatMap((part) =>
        this.#pluginsOfPart.getOrInsertComputed(part, ({ state }) =>
          state.mounts.filter(({ plugin }) => plugin !== undefined).map(({ uuid }) => uuid),
        ),
      );
  }

  #standingOf(tx: Transaction, uuid: string): Standing {
    const { store, mounts, namespaces, keys } = this.#parts;
    const all = mounts.all(tx, "read");
    const entry = all.entries.find(uuid) ?? all.entries.trashed(uuid);
    const namespace = entry && namespaces.tree(tx, "read").ownerOf(entry);
    const mount = entry && (all.of(ownerId(entry)).byUuid.get(uuid) ?? all.trashed(uuid));
    if (mount === undefined || namespace === undefined) return { obstacle: "the mount was disabled" };
    if (!keys.isOpen(namespace)) return { obstacle: "the mount's namespace is sealed" };
    const program = this.#programOf(tx, mount.entry);
    if (typeof program === "string") return { obstacle: program };
    const locked = lockedBy(namespace) && "the mount's namespace is locked";
    const retired = all.entries.enabled(uuid) === undefined ? "the mount was disabled" : locked;
    return { mount, program, term: store.raftTerm(), retired };
  }

  /** Returns a text if none may run. */
  #programOf(tx: Transaction, entry: MountEntry): RegisteredPlugin | string {
    const { keys } = this.#parts;
    const plugin = present(entry.plugin, "only a plugin's mount has an instance");
    const { name, version } = plugin;
    return (
      pluginObstacle(keys, tx, plugin) ??
      findPlugin(keys, tx, describedMount(entry).kind, name, version) ??
      `the catalog has no plugin ${`${name} ${version}`.trim()}: register it or restore it from the trash, or tune the mount's plugin_version`
    );
  }

  #hostedFor(placement: Placement): HostedMount {
    const { uuid } = placement.mount.entry;
    if (this.#hosted.get(uuid)?.serves(placement) === false) this.#end(uuid, { drains: true });
    const hosted = this.#hosted.getOrInsertComputed(
      uuid,
      () => new HostedMount(this.#parts, placement, this.#ending.get(uuid) ?? Promise.resolve()),
    );
    hosted.mount = placement.mount;
    this.#watch();
    return hosted;
  }

  #end(uuid: string, how: Parameters<HostedMount["end"]>[0]): void {
    const hosted = this.#hosted.get(uuid);
    if (hosted === undefined) return;
    this.#hosted.delete(uuid);
    const ending = hosted.end(how).finally(() => {
      if (this.#ending.get(uuid) === ending) this.#ending.delete(uuid);
    });
    this.#ending.set(uuid, ending);
  }

  async #tryOut(entry: MountEntry, deadlineMs: number): Promise<Reply> {
    const { store, mounts, namespaces, hosting } = this.#parts;
    const program = readLocally(store, (tx) => this.#programOf(tx, entry));
    if (typeof program === "string") return notRunning(program);
    const inNamespace = (tx: Transaction): Transaction =>
      enterNamespace(tx, present(namespaces.tree(tx, "read").ownerOf(entry), "a new mount has a namespace"));
    const system = pluginSystem(this.#parts, {
      mount: () => mounts.infoOf(entry),
      read: async (body) =>
        (await runTransaction(store, (tx) => body(inNamespace(tx)), { mode: "read", deadlineMs })).result,
      write: () => Promise.reject(refused("a plugin cannot wrap before it is mounted")),
    });
    const backends = await hosting.backends();
    const instance = await backends.start(program, { ...describedMount(entry), rows: trialRows(), system });
    await instance.end();
    return { kind: "paths", paths: instance.specialPaths };
  }
}
