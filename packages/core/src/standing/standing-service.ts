/** Lists, stops and deletes the standing access of a namespace: the links, webhooks and references of its mounts, and of `sys/`. */
import { NamespaceSealedError } from "@strongroom/barrier";
import type {
  Delegation,
  Operation,
  Origin,
  StandingAccess,
  StandingContext,
  StandingHooks,
  StandingOwner,
  StandingScope,
} from "@strongroom/logical";
import { NO_BYTES } from "@strongroom/runtime";
import type { Transaction } from "@strongroom/storage";
import { isHeld, isTestCopy } from "../background/hold.ts";
import type { LeaderStore } from "../background/leader-store.ts";
import { inNamespace, isBehindSeal, lockedBy, type Namespace, namespaceOf } from "../common/namespace.ts";
import { SYSTEM_MOUNT } from "../mounts/mount-entry.ts";
import type { Mount } from "../mounts/mount-table.ts";
import { findMount } from "../mounts/mounts.ts";
import type { NamespaceStore } from "../namespaces/namespace-store.ts";
import type { Bearer } from "../token/authenticator.ts";
import type { TokenEntry } from "../token/token-entry.ts";
import type { Mode } from "../token/token-store.ts";
import { contentsOfValue, type TrashEntry, valueOfContents } from "../trash/trash-entry.ts";
import type { TrashStore } from "../trash/trash-store.ts";
import type { TrashedPlace, TrashedPlaces } from "../trash/trashed-places.ts";
import { delegate } from "./delegate.ts";
import { type Bound, type BoundMandate, type MandateParts, mandateOf } from "./mandate.ts";
import { CUT_OFF, checkOwner } from "./owner-check.ts";

/** Stands for the grantor of a webhook that is stopped before it had one. */
const NOBODY: Delegation = { policies: [], grantor: { policies: [], entityId: "" } };

export interface Standing extends Pick<StandingAccess, "kind" | "path" | "name" | "destination" | "uses" | "fault"> {
  readonly namespace: Namespace;
  /** Set if it lies in the trash. That of `sys/` has only an entry, and not even that in a deleted namespace. */
  readonly trashed?: TrashedPlace | { readonly entry: TrashEntry };
  /** The policies that were chosen for it, or else those of the token that made it. */
  readonly policies: readonly string[];
  readonly owner: StandingOwner | undefined;
  /** `waiting` ends with an unlock or a release of the hold, so it still counts as access. */
  readonly state: "running" | "stopped" | "waiting";
  /** Empty while it is running. */
  readonly reason: string;
  /** All of them must allow an operation. Empty if it is stopped, and for a webhook without an owner. */
  readonly bounds: readonly Bound[];
  /** Whether it can use a path of its namespace now. Valid as long as the transaction of the listing. */
  permission(path: string, capability: Operation): "always" | "never";
}

/** The standing access of `sys/`. Its storage is the identity store, where rows from before cluster version 10 have no delegation. */
export interface SystemStanding extends Pick<StandingHooks, "list" | "rebind" | "remove"> {
  /** Does the same for the values that the trash keeps of the route with this pattern. */
  readonly deleted: {
    readonly pattern: string;
    describe(value: object): StandingAccess;
    rebind(value: object, change: (before: Delegation | undefined) => Delegation): object;
  };
}

type Hooks = Omit<SystemStanding, "deleted">;

interface StandingParts extends MandateParts {
  readonly namespaces: NamespaceStore;
  readonly systemStanding: SystemStanding;
  readonly trash: TrashStore;
  readonly trashedPlaces: TrashedPlaces;
}

export class StandingService {
  readonly #parts: StandingParts;

  constructor(parts: StandingParts) {
    this.#parts = parts;
  }

  /**
   * Yields the standing access of the mounts whose paths `selects` accepts. The namespace may be locked. Throws
   * `NamespaceSealedError`.
   */
  async *list(
    tx: Transaction,
    namespace: Namespace,
    selects: (mountPath: string) => boolean = () => true,
  ): AsyncGenerator<Standing> {
    if (isBehindSeal(namespace)) throw new NamespaceSealedError();
    const { mounts } = this.#parts;
    const table = mounts.all(tx, "read").of(namespace.id);
    for (const uuid of table.uuids) {
      const mount = table.byUuid.get(uuid);
      if (mount?.backend.standing === undefined || !selects(mount.entry.path)) continue;
      const context = inNamespace(tx, namespace, () => this.#contextOf(tx, mount));
      for (const access of await mount.backend.standing.list(context)) {
        yield inNamespace(tx, namespace, () => this.#evaluate(tx, namespace, access));
        await tx.pacer.step();
      }
      await tx.pacer.step();
    }
    if (!selects(SYSTEM_MOUNT.path)) return;
    for (const access of await this.#parts.systemStanding.list(inNamespace(tx, namespace, () => this.#contextOf(tx))))
      yield inNamespace(tx, namespace, () => this.#evaluate(tx, namespace, access));
  }

  /** Yields the standing access that a restore in one of the namespaces could bring back. Leaves out sealed ones. */
  async *listTrashed(tx: Transaction, namespaces: readonly Namespace[]): AsyncGenerator<Standing> {
    const { trashedPlaces } = this.#parts;
    for (const namespace of namespaces.filter((each) => !isBehindSeal(each))) {
      if (namespace.isTrashed) yield* this.list(tx, namespace);
      yield* this.#deletedOfSystem(tx, namespace);
    }
    for await (const trashed of trashedPlaces.list(tx, namespaces, ({ standing }) => standing !== undefined)) {
      const { namespace, mount } = trashed;
      const all = await trashedPlaces.open(tx, trashed, "entry", (scope) => mount.backend.standing?.list(scope));
      for (const access of all ?? []) {
        yield { ...inNamespace(tx, namespace, () => this.#evaluate(tx, namespace, access)), trashed };
        await tx.pacer.step();
      }
    }
  }

  /** Delegates all permissions of a token to standing access of `sys/`. */
  delegate(tx: Transaction, token: TokenEntry, origin: Origin): Promise<Delegation> {
    return delegate(this.#parts, tx, { entry: token }, origin);
  }

  mandateOf(tx: Transaction, delegation: Delegation | undefined, mode: Mode = "read"): BoundMandate {
    return mandateOf(this.#parts, tx, delegation, mode);
  }

  /**
   * Returns the token that has made a delegation, with the policies and the identity that its owner has now. Returns the
   * reason if the owner is gone.
   */
  bearerOf(tx: Transaction, delegation: Delegation, token: TokenEntry): Bearer | { readonly gone: string } {
    const { gone, policies } = checkOwner(this.#parts, tx, delegation);
    const identity = this.#parts.identities.ofToken(tx, token);
    if (gone !== undefined || identity === undefined)
      return { gone: gone ?? "its owner's entity is disabled or deleted" };
    return { entry: { ...token, policies }, hash: NO_BYTES, useLimited: false, identity, delegation };
  }

  /** Stops a link or a webhook until a token adopts it. Returns false if there is none at `path`. Throws `LogicalError`. */
  stop(tx: Transaction, namespace: Namespace, path: string, reason: string): boolean {
    return this.#change(tx, namespace, path, (hooks, context, below) =>
      hooks.rebind(context, below, (before = NOBODY) => ({ ...before, stopped: reason })),
    );
  }

  /** Works like `stop` for an item of `list` or `listTrashed`. */
  stopListed(tx: Transaction, standing: Standing, reason: string): Promise<boolean> {
    return this.#rebind(tx, standing, (before) => ({ ...before, stopped: reason }));
  }

  /**
   * Stops for good what a cutoff of the store's namespace has ended, there, below and in the trash, so that the cutoff can be
   * deleted. Returns false if a namespace is sealed.
   */
  async stopEnded(store: LeaderStore): Promise<boolean> {
    const ended: Standing[] = [];
    const isComplete = await store.read(async (tx) => {
      const all = await this.#parts.trashedPlaces.namespaces(tx, namespaceOf(tx));
      if (all.some(isBehindSeal)) return false;
      const enabled = all.filter(({ isTrashed }) => !isTrashed).map((namespace) => this.list(tx, namespace));
      for (const listed of [...enabled, this.listTrashed(tx, all)]) {
        for await (const each of listed) if (each.reason === CUT_OFF) ended.push(each);
      }
      return true;
    });
    let isEachFound = true;
    for (const standing of ended) {
      const isFound = await store.write((tx) =>
        this.#rebind(tx, standing, (before) => {
          // A token may have adopted it meanwhile.
          const { stopped } = mandateOf(this.#parts, tx, before, "write");
          return stopped === CUT_OFF ? { ...before, stopped: "the tokens of its owner were revoked" } : before;
        }),
      );
      // One that has gone to the trash or left it meanwhile needs another run.
      isEachFound &&= isFound;
    }
    return isComplete && isEachFound;
  }

  /** Deletes a link, or a webhook with its rotation. Returns false if there is none at `path`. Throws `LogicalError`. */
  remove(tx: Transaction, namespace: Namespace, path: string): boolean {
    return this.#change(tx, namespace, path, (hooks, context, below) => hooks.remove(context, below));
  }

  async *#deletedOfSystem(tx: Transaction, namespace: Namespace): AsyncGenerator<Standing> {
    const { trash, trashedPlaces, systemStanding } = this.#parts;
    const { deleted } = systemStanding;
    for (const entry of await trashedPlaces.entries(tx, namespace)) {
      if (entry.mountUuid !== SYSTEM_MOUNT.uuid || entry.pattern !== deleted.pattern) continue;
      yield inNamespace(tx, namespace, () => {
        const access = deleted.describe(valueOfContents(trash.contents(tx, entry)));
        return { ...this.#evaluate(tx, namespace, access), trashed: { entry } };
      });
      await tx.pacer.step();
    }
  }

  #rebindDeleted(tx: Transaction, id: string, change: (before: Delegation) => Delegation): boolean {
    const { trash, systemStanding } = this.#parts;
    const entry = trash.get(tx, id);
    if (entry === undefined) return false;
    const before = valueOfContents(trash.contents(tx, entry));
    const after = systemStanding.deleted.rebind(before, (delegation = NOBODY) => change(delegation));
    trash.putContents(tx, entry, contentsOfValue(after));
    return true;
  }

  async #rebind(
    tx: Transaction,
    { namespace, path, trashed }: Standing,
    change: (before: Delegation) => Delegation,
  ): Promise<boolean> {
    const rebind = (hooks: Hooks | undefined, context: StandingContext, below: string): boolean =>
      hooks?.rebind(context, below, (before = NOBODY) => change(before)) === true;
    if (trashed === undefined) return this.#change(tx, namespace, path, rebind);
    if (!("mount" in trashed))
      return inNamespace(tx, namespace, () => this.#rebindDeleted(tx, trashed.entry.id, change));
    const { backend, entry } = trashed.mount;
    const isFound = await this.#parts.trashedPlaces.open(tx, trashed, "entry", (scope) =>
      rebind(backend.standing, scope, path.slice(entry.path.length)),
    );
    return isFound === true;
  }

  #change(
    tx: Transaction,
    namespace: Namespace,
    path: string,
    change: (hooks: Hooks, context: StandingContext, below: string) => boolean,
  ): boolean {
    if (isBehindSeal(namespace)) throw new NamespaceSealedError();
    return inNamespace(tx, namespace, () => {
      if (path.startsWith(SYSTEM_MOUNT.path))
        return change(this.#parts.systemStanding, this.#contextOf(tx), path.slice(SYSTEM_MOUNT.path.length));
      const mount = findMount(this.#parts.mounts.table(tx, "read"), path);
      if (mount?.backend.standing === undefined) return false;
      return change(mount.backend.standing, this.#contextOf(tx, mount), path.slice(mount.entry.path.length));
    });
  }

  /** Without a mount, it is the context of `sys/`. */
  #contextOf(tx: Transaction, mount?: Mount): StandingScope {
    const { mounts, identities, dependencies } = this.#parts;
    const { info } = mount ?? mounts.table(tx, "read").system;
    const storage = mount === undefined ? identities.rows.view(tx) : mounts.storage(tx, mount);
    return { storage, mount: info, nowMs: dependencies.store.logTimeMs(), mountWith: mounts.finder(tx) };
  }

  #evaluate(tx: Transaction, namespace: Namespace, access: StandingAccess): Standing {
    const { kind, path, name, destination, uses, delegation = NOBODY } = access;
    const mandate = mandateOf(this.#parts, tx, access.delegation, "read");
    const stopped = mandate.stopped ?? access.obstacle?.(mandate);
    const waiting = whyWaiting(tx, namespace);
    return {
      kind,
      namespace,
      path,
      name,
      destination,
      uses,
      policies: delegation.policies.length > 0 ? delegation.policies : delegation.grantor.policies,
      fault: async () => access.fault?.(),
      owner: mandate.owner(),
      state: (stopped && "stopped") || (waiting && "waiting") || "running",
      reason: stopped ?? waiting ?? "",
      bounds: mandate.bounds,
      permission(asked, capability) {
        const isUsed = uses.some(
          (use) =>
            use.capabilities.includes(capability) && (use.isFolder ? asked.startsWith(use.path) : asked === use.path),
        );
        const isAllowed = isUsed && stopped === undefined && mandate.permission(asked, capability) === "always";
        return isAllowed && access.reaches?.(mandate, asked) !== false ? "always" : "never";
      },
    };
  }
}

function whyWaiting(tx: Transaction, namespace: Namespace): string | undefined {
  const locked = lockedBy(namespace);
  if (locked !== undefined) return `the namespace ${locked.path} is locked`;
  if (isTestCopy(tx)) return "the cluster is a test copy";
  return isHeld(tx) ? "the restored cluster is on hold" : undefined;
}
