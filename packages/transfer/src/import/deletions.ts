/** Finds what an earlier import has copied and the source has since deleted, and deletes it here on request. */
import { RemoteError } from "@strongroom/client/commands";
import { sleep } from "@strongroom/runtime";
import { nodeTimers } from "@strongroom/runtime/node";
import { forEachAtOnce } from "../at-once.ts";
import type { Plan, Progress } from "../copy-secrets.ts";
import { Failures } from "../failures.ts";
import { type KvMount, kvPath } from "../items.ts";
import { ServerSource } from "../server-source.ts";
import type { Copier } from "./copier.ts";
import { isOtherType } from "./counterparts.ts";
import type { ImportRun } from "./import-run.ts";
import { mountPathOf } from "./inventory.ts";
import { get, type Item, pick, strings } from "./kind.ts";
import { isAsImported, secretKey } from "./recorded-target.ts";
import { differences } from "./settings.ts";
import { NAMESPACES } from "./system-kinds.ts";

const POLL_MS = 250;
const POLLS_MAX = 240;

export interface Deletion {
  /** The path of the object or the secret here. */
  readonly path: string;
  /** The name of its entry in the record. */
  readonly key: string;
  readonly requestPath: string;
  /** Undefined for a secret. */
  readonly item?: Item;
  /** Clients log in with it, or with something in it. */
  readonly login: boolean;
  /** The reason for which it must stay. */
  readonly kept?: string | undefined;
}

/**
 * Lists a mount or a namespace as a whole if it has nothing but copies, and otherwise lists the copies in it. The order is
 * that of deleting. `copier` has matched the objects of both ends.
 */
export async function planDeletions(run: ImportRun, copier: Copier, secrets: Plan): Promise<readonly Deletion[]> {
  const { from, to, record } = run;
  const unread = [...from.unread.keys(), ...from.unknown.keys(), ...secrets.unread.keys()];
  const wasRead = (path: string): boolean => !unread.some((each) => path.startsWith(each));
  const paired = new Set([...from.items.values()].map((item) => copier.found(item)));
  const sourceWins = run.snapshot !== undefined;
  const pairedIds = new Set([...paired].map((item) => item?.id));
  // These cannot be changed into the source's. An enforcement would also hold on to an MFA method that must go.
  const mustBeRecreated = (item: Item): boolean =>
    item.selected &&
    record.get(item.path) !== undefined &&
    (isOtherType(item, from.items.get(item.path)) ||
      (sourceWins &&
        differences(item.body, pick(from.items.get(item.path)?.body ?? {}, item.kind.immutable ?? [])).length > 0) ||
      (sourceWins && strings(item.body["mfa_method_ids"]).some((id) => !pairedIds.has(id))));
  const keys = record.sourcePaths();
  /** The beginnings of the paths in the mounts and namespaces that the source lacks. */
  const absent: string[] = [];
  const isAbsent = (path: string): boolean => absent.some((prefix) => path.startsWith(prefix));
  const found: Deletion[] = [];
  /** The paths of what an operator or a client has made in those mounts and namespaces. */
  const own = [...to.unread.keys()];
  for (const item of to.items.values()) {
    const key = keys.get(item.path);
    const wasLookedFor = from.covered.has(item.mount + item.kind.path) && wasRead(key ?? item.path);
    const isInside = isAbsent(item.path);
    if (!isInside && !(paired.has(item) ? mustBeRecreated(item) : wasLookedFor)) continue;
    const isCopy = sourceWins || copier.provenance.isAsImported(item, key ?? "");
    absent.push(...[prefixOf(item) ?? []].flat());
    const login = record.get(key ?? "")?.login === true;
    if (key === undefined) {
      if (!copier.provenance.isUntouched(item)) own.push(item.path);
    } else if (!isInside || !isPartOfItsMount(item, copier)) {
      const requestPath = item.kind.deletionPath?.(item) ?? item.path;
      const kept = run.administrators.objectionToDeletion(item) ?? keptReason(item, isCopy);
      found.push({ path: item.path, key, requestPath, item, login, kept });
    } else if (!isCopy) own.push(item.path);
  }
  found.push(...(await deletedSecrets(run, secrets, { wasRead, isAbsent, own })));
  own.push(...found.filter(({ kept }) => kept !== undefined).map(({ path }) => path));
  const guarded = found.map((each) =>
    each.item && copier.lockOuts.includes(each.item) ? { ...each, ...LOCKS_OUT } : each,
  );
  return collapsed(guarded, own).reverse();
}

/** Adds the secrets that no import has written to `own`. */
async function deletedSecrets(
  run: ImportRun,
  secrets: Plan,
  { wasRead, isAbsent, own }: Record<"isAbsent" | "wasRead", (path: string) => boolean> & { own: string[] },
): Promise<readonly Deletion[]> {
  const [{ to, record }, failures] = [run, new Failures()];
  const found: Deletion[] = [];
  const candidates = secrets.mounts.map(({ mount, names, existing }) => {
    const atSource = new Set(names);
    return { mount, names: [...existing].filter((name) => !atSource.has(name) && wasRead(mount.path + name)) };
  });
  for (const mount of to.kvMounts.filter(({ path }) => isAbsent(path))) {
    candidates.push({ mount, names: [...(await new ServerSource(run.target).names(mount, failures))] });
  }
  for (const { mount, names } of candidates) {
    await forEachAtOnce(names.toSorted().toReversed(), async (name) => {
      const [path, requestPath] = [mount.path + name, kvPath(mount, "metadata", name)];
      if (record.get(secretKey(path)) === undefined) return void own.push(path);
      const isSame = run.snapshot || (await failures.attempt(path, () => isSecretAsImported(run, mount, name)));
      found.push({ path, key: secretKey(path), requestPath, login: false, kept: isSame ? undefined : CHANGED });
    });
  }
  own.push(...failures.reasons.keys());
  return found;
}

/**
 * True if the deletion only takes access away. The others may lift a restriction, and so wait for the objects that replace
 * them.
 */
export function comesFirst({ item }: Deletion): boolean {
  if (item === undefined || prefixOf(item) !== undefined) return true;
  return item.kind.stage === "alias" || (item.kind.stage === "login" && !item.kind.restricts);
}

export class Deleter {
  readonly failures: Failures = new Failures();
  readonly deleted: Set<string> = new Set();
  readonly #run: ImportRun;
  readonly #keys: ReadonlyMap<string, string>;
  readonly #deletions: readonly Deletion[];
  /** The objects that each deletion removes. */
  readonly #removed = new Map<Deletion, readonly Item[]>();

  /** Removes the objects from the destination's inventory at once, so that access is judged as it will be. */
  constructor(run: ImportRun, deletions: readonly Deletion[]) {
    this.#run = run;
    this.#keys = run.record.sourcePaths();
    this.#deletions = deletions.filter(({ kept }) => kept === undefined);
    const { items } = run.to;
    for (const deletion of this.#deletions) {
      const { item } = deletion;
      const prefix = item && prefixOf(item);
      const inside = prefix === undefined ? [] : [...items.values()].filter(({ path }) => path.startsWith(prefix));
      const removed = item === undefined ? [] : [item, ...inside];
      this.#removed.set(deletion, removed);
      for (const { path } of removed) items.delete(path);
    }
  }

  /** A deletion that has failed is tried again. */
  async run(test: (deletion: Deletion) => boolean, bar: ReturnType<Progress>): Promise<void> {
    const { record, to, rights } = this.#run;
    const due = this.#deletions.filter((each) => test(each) && !this.deleted.has(each.path));
    await rights?.prepare(due.map(({ requestPath }) => ({ operation: "delete", path: requestPath })));
    for (const deletion of due) {
      if (!this.failures.reasons.delete(deletion.path)) bar.add();
      await this.failures.attempt(deletion.path, () => this.#delete(deletion));
      for (const item of this.#removed.get(deletion) ?? []) {
        if (this.deleted.has(deletion.path)) to.items.delete(item.path);
        else to.items.set(item.path, item);
      }
    }
    await record.save();
  }

  async #delete(deletion: Deletion): Promise<void> {
    const { record, target } = this.#run;
    const { path, key, requestPath, item } = deletion;
    const namespaces = (this.#removed.get(deletion) ?? []).filter(({ kind }) => kind === NAMESPACES);
    await this.#run.rights?.require([{ operation: "delete", path: requestPath }]);
    if (!this.#run.plans) {
      for (const namespace of namespaces.toReversed()) await this.#deleteNamespace(namespace.path);
      await item?.kind.allowDeletion?.(target, item);
      if (namespaces.length === 0) await target.call({ method: "DELETE", path: requestPath });
    }
    this.deleted.add(path);
    for (const ending of ["", "?secrets", "?carried"]) record.set(key + ending, undefined);
    const prefix = item && prefixOf(item);
    if (prefix !== undefined) record.forget(prefix);
    // An alias goes with its entity or group, although the source may have given it to another.
    for (const alias of item?.kind.withId ? this.#run.to.items.values() : []) {
      if (alias.body["canonical_id"] !== item?.id) continue;
      this.#run.to.items.delete(alias.path);
      record.set(this.#keys.get(alias.path) ?? alias.path, undefined);
    }
  }

  /** A namespace goes away in the background, and its parent cannot be deleted before that. */
  async #deleteNamespace(path: string): Promise<void> {
    const { target } = this.#run;
    await target.call({ method: "DELETE", path });
    for (let polls = 0; (await get(target, path)) !== undefined; polls++) {
      if (polls === POLLS_MAX) throw new RemoteError(`${path} is still being deleted. Import again later`, 409);
      await sleep(nodeTimers, POLL_MS);
    }
  }
}

const CHANGED = "it was changed here";
const LOCKS_OUT = { login: false, kept: "it keeps out a disabled client. Delete the entity once its logins are gone" };

function keptReason(item: Item, isCopy: boolean): string | undefined {
  // An operator deletes a static role at the source in order to cut it over.
  if (item.kind.pauses && item.body["paused"] !== true) return "it rotates here";
  return isCopy ? undefined : CHANGED;
}

/** True for what every mount or namespace has, and what cannot be deleted by itself. */
function isPartOfItsMount(item: Item, copier: Copier): boolean {
  if (prefixOf(item) !== undefined) return item.body["type"] === "token";
  return item.name === ""
    ? item.kind.stage !== "login"
    : copier.provenance.isUntouched(item) || item.path.endsWith("sys/policies/acl/default");
}

/** The beginning of the paths in a mount or a namespace. Undefined for another object. */
function prefixOf(item: Item): string | undefined {
  return item.kind.stage === "mount" || item.kind === NAMESPACES ? mountPathOf(item) : undefined;
}

async function isSecretAsImported({ target, record }: ImportRun, mount: KvMount, name: string): Promise<boolean> {
  const server = new ServerSource(target);
  // A record of the first format has only the digest of all versions.
  const hasStamp = record.get(secretKey(mount.path + name))?.here !== undefined;
  const copy = await (hasStamp ? server.withoutVersions(mount, name) : server.secret(mount, name));
  return copy !== undefined && isAsImported(record, mount.path + name, copy);
}

/** Keeps each mount or namespace that contains one of `own`, and drops the contents of the others from the list. */
function collapsed(found: readonly Deletion[], own: readonly string[]): Deletion[] {
  const judged = found.map((deletion) => {
    const prefix = deletion.item && prefixOf(deletion.item);
    if (prefix === undefined) return deletion;
    const content = own.find((path) => path.startsWith(prefix));
    const login = deletion.login || found.some((each) => each.login && each.path.startsWith(prefix));
    return content === undefined
      ? { ...deletion, login }
      : { ...deletion, login: false, kept: `it contains ${content}, which is not as imported` };
  });
  const whole = judged.flatMap(({ item, kept }) => (kept === undefined && item && prefixOf(item)) || []);
  return judged.filter(({ path }) => !whole.some((prefix) => path.startsWith(prefix)));
}
