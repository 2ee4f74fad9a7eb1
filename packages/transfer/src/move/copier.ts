/** Brings one object at a time to the destination, unless that would overwrite a change made there. */

import { Failures } from "../failures.ts";
import { predictedRefusal } from "../refusals.ts";
import { HiddenSecrets } from "./hidden-secrets.ts";
import { Ids } from "./ids.ts";
import type { ImportRun } from "./import-run.ts";
import { looserSettings } from "./inherited.ts";
import { mountPathOf, readItem } from "./inventory.ts";
import { type Body, type Item, type Kind, pick, secretsOf, without } from "./kind.ts";
import { LoginEntities } from "./login-entities.ts";
import { backendOfMount } from "./mount-kinds.ts";
import { command, differences, emptied, isSet, normal, otherSettings } from "./settings.ts";
import { AUTH_MOUNTS, ENTITIES, ENTITY_ALIASES, MOUNTS, POLICY } from "./system-kinds.ts";
import { Writable } from "./writable.ts";
import { creationPath, fieldsApart, writeItem } from "./write-item.ts";

/** `default`: there is nothing to copy. `withheld`: it could move, but would grant more than at the source. */
export type State = "default" | "different" | "equal" | "failed" | "left out" | "withheld";

export interface Result {
  readonly state: State;
  readonly reason?: string;
  /** Something that the operator should know, and that is no gap. */
  readonly note?: string;
  /** Fields with a value that the destination does not have. */
  readonly lost?: readonly string[];
  /** It lacks references to objects that are not at the destination. */
  readonly partial?: boolean;
  /** In a complete move, for an object with secrets that no read shows: true if they are here, or the reason why not. */
  readonly joined?: string | true;
}

export interface CopyOptions {
  /** Replaces settings of the source. A later run takes it back. */
  readonly override?: Body | undefined;
  /** Changes an earlier copy without `-replace`. */
  readonly force?: boolean;
  /** The reason for which the object must not be written. */
  readonly withhold?: string | undefined;
}

interface Wanted {
  readonly body: Body;
  readonly lost: readonly string[];
  readonly partial: boolean;
}

/** What has arrived at the destination. */
export type Copies = Pick<Copier, "found" | "results" | "ids" | "lockedEntityOf">;

export class Copier {
  readonly ids: Ids;
  /** The key is the path at the source. */
  readonly results: Map<string, Result> = new Map();
  readonly writes: Map<string, "changed" | "new"> = new Map();
  readonly #run: ImportRun;
  readonly #writable: Writable;
  /** The path at the destination, by the path at the source. */
  readonly #paths = new Map<string, string>();
  readonly #claimed = new Set<string>();
  readonly #byKey = new Map<string, string[]>();
  readonly #loginEntities: LoginEntities;
  /** The paths of the objects that the source no longer has, by the paths of their copies. */
  readonly #formerPaths = new Map<string, string>();
  /** The IDs of the entities that were offboarded, or that no import has disabled. */
  readonly #disabled = new Set<unknown>();
  /** The same IDs, by the logins of these entities. */
  readonly #lockedLogins = new Map<string, string>();
  readonly #mounts = new Map<string, Item>();
  /** Why the static roles of a mount wait. Each attempt with a wrong password brings the account closer to a lockout. */
  readonly #waiting = new Map<string, string>();

  constructor(run: ImportRun) {
    this.#run = run;
    this.#writable = new Writable(run.target);
    this.ids = new Ids([...run.from.items.values()].flatMap(({ id }) => id ?? []));
    this.#loginEntities = new LoginEntities(run.to.items, run.record);
    this.#findLockOuts();
    for (const [path, imported] of run.record.entries()) {
      if (!run.from.items.has(path)) this.#formerPaths.set(imported.path ?? path, path);
    }
    for (const item of run.to.items.values()) {
      if (item.kind.byId)
        this.#byKey.set(keyOf(item, item.body), [...(this.#byKey.get(keyOf(item, item.body)) ?? []), item.path]);
    }
    for (const item of run.from.items.values()) {
      if (isMount(item.kind)) this.#mounts.set(mountPathOf(item), item);
      // An object that has kept its ID has the same path at both ends.
      const earlier = run.record.get(item.path)?.path ?? item.path;
      if (item.kind.byId && run.to.items.has(earlier)) this.#pair(item, earlier);
    }
  }

  #findLockOuts(): void {
    const [items, sourcePaths] = [[...this.#run.to.items.values()], this.#run.record.sourcePaths()];
    for (const entity of items.filter(({ kind, body }) => kind === ENTITIES && body["disabled"])) {
      if (entity.body["offboarded"] || !this.isAsImported(entity, sourcePaths.get(entity.path) ?? ""))
        this.#disabled.add(entity.id);
    }
    for (const alias of items.filter((item) => item.kind === ENTITY_ALIASES && this.locksOut(item)))
      this.#lockedLogins.set(loginOf(alias.body["mount_accessor"], alias), String(alias.body["canonical_id"]));
  }

  /** The counterpart of an object of the source. */
  found(item: Item): Item | undefined {
    return this.#run.to.items.get(item.kind.byId ? (this.#paths.get(item.path) ?? "") : item.path);
  }

  /** True if no client has written to an object of the destination: it is as its server or a login has made it. */
  isUntouched(found: Item): boolean {
    return isDefaultOf(found, found.body) || this.#isBlank(found) || this.#loginEntities.of(found) !== undefined;
  }

  /** True if an object of the destination is as the import has left it. `path` is the one at the source. */
  isAsImported(found: Item, path: string): boolean {
    return this.#run.record.get(path)?.digest === this.#digest(found);
  }

  /** True for an entity that was disabled here, and for its aliases. Without them, its client could log in again. */
  locksOut({ kind, id, body }: Item): boolean {
    return body["offboarded"] === true || this.#disabled.has(kind === ENTITY_ALIASES ? body["canonical_id"] : id);
  }

  /** Returns the ID of such an entity, if the login of an entity alias of the source leads to one here. */
  lockedEntityOf(alias: Item): string | undefined {
    if (alias.kind !== ENTITY_ALIASES) return undefined;
    return this.#lockedLogins.get(loginOf(this.ids.get(alias.body["mount_accessor"]), alias));
  }

  async copy(item: Item, options: CopyOptions = {}): Promise<Result> {
    const failures = new Failures();
    const hidden = new HiddenSecrets(this.#run, item);
    const done = await failures.attempt(item.path, () => this.#copy(item, hidden, options));
    const outcome: Result = done ?? { state: "failed", reason: failures.reasons.get(item.path) ?? "" };
    const joined = hidden.problem ?? (hidden.join && (outcome.reason ?? true));
    const result: Result = { ...outcome, ...(joined !== undefined && { joined }) };
    if (done === undefined && item.kind.pauses && item.kind.path === "static-role/") {
      this.#waiting.set(item.mount, `The directory must accept the engine's password first, and ${item.path} failed`);
    }
    this.results.set(item.path, result);
    return result;
  }

  async #copy(item: Item, hidden: HiddenSecrets, options: CopyOptions): Promise<Result> {
    const { kind } = item;
    const { record, to } = this.#run;
    const ignored = [...(kind.computed ?? []), kind.id ?? "", ...(hidden.join?.supersedes ?? [])];
    const translated = this.ids.translate(without(item.body, ignored));
    const found = this.match(item, translated.body);
    const refusal = this.#refusal(item, found);
    if (refusal !== undefined) return { state: "failed", reason: refusal };
    const obstacle = this.#obstacle(item, found, translated.missing, hidden.join !== undefined);
    if (obstacle !== undefined && found === undefined) return obstacle;

    const earlier = record.get(item.path);
    const wanted = await this.#wanted(item, found, { ...translated.body, ...options.override });
    const partial = translated.dropped.length > 0 || translated.missing.length > 0 || options.override !== undefined;
    const isDefault = isDefaultOf(item, item.body);
    // An object does not arrive without a setting, unless that is declared to have no effect on access.
    const restricting = [...wanted.lost, ...(item.lost ?? [])].filter((name) => !kind.harmless?.includes(name));
    const isUntouched = found !== undefined && this.isUntouched(found);
    const isEqual = found !== undefined && differences(found.body, wanted.body).length === 0;
    const areSecretsDue = found !== undefined && (await hidden.areDue(found, isUntouched));
    // New settings would not fit the secret here. An object without a `body` consists of its secrets alone.
    const isOther = !isEqual || earlier === undefined || (kind.body === undefined && kind.obstacle !== undefined);
    if (hidden.join && hidden.problem !== undefined && isOther) return { state: "different", reason: hidden.problem };
    if (found !== undefined && isEqual && restricting.length === 0 && !areSecretsDue)
      return this.#equal(item, found, { ...wanted, partial }, options);
    if (found !== undefined && kind.keepsNamesake)
      return { state: "default", note: "This cluster keeps its own of this name" };
    if (obstacle !== undefined) return obstacle;
    if (!item.selected) return { state: "left out", reason: "-only excludes it" };
    // A namespace cannot take what the source has made for its whole cluster by itself.
    if (kind.clusterWide && this.#run.target.inNamespace && kind.builtIn?.includes(item.name))
      return { state: "default" };
    if (isDefault && kind.clusterWide && (found === undefined || earlier === undefined)) return { state: "default" };
    if (restricting.length > 0) {
      return { state: "withheld", reason: `Strongroom lacks its settings ${restricting.join(", ")}` };
    }
    const unread = [...to.unread, ...to.unknown].find(([path]) =>
      `${item.path}/`.startsWith(path.endsWith("/") ? path : `${path}/`),
    );
    if (unread !== undefined) return { state: "failed", reason: unread[1] };
    const isOwn = await hidden.mayReplace(found, isUntouched);
    const rejoins = isOwn && hidden.join !== undefined;
    const kept = isEqual ? undefined : this.#keeps(item, found, wanted.body, { ...options, rejoins });
    if (kept !== undefined) return { state: "different", reason: kept, partial };
    if (options.withhold !== undefined) return { state: "withheld", reason: options.withhold };
    return this.#write(item, found, { ...wanted, partial }, isOwn ? hidden : undefined);
  }

  #equal(item: Item, found: Item, { lost, partial }: Wanted, { override }: CopyOptions): Result {
    if (!item.selected) return { state: "equal" };
    const wasCreated = this.#run.record.get(item.path)?.created !== undefined;
    // A later run takes an override back, so the record must not claim what an operator has disabled.
    if (override === undefined || !this.locksOut(found)) this.#remember(item, found, { partial });
    const isBuiltIn = isDefaultOf(item, item.body) && (!isMount(item.kind) || item.body["type"] === "token");
    return { state: isBuiltIn && !wasCreated ? "default" : "equal", lost, partial };
  }

  /** Finds the counterpart of an object that has not been copied yet. `body` has the destination's IDs. */
  match(item: Item, body: Body = this.ids.translate(item.body).body): Item | undefined {
    if (item.kind.byId !== undefined && !this.#paths.has(item.path) && item.refusal === undefined) {
      const path = this.#namesakes(item, body).find((each) => !this.#isPredecessor(item, each));
      if (path !== undefined) {
        this.#pair(item, path);
        this.#succeed(item, path);
      }
    }
    const found = this.found(item);
    if (found?.id !== undefined && item.id !== undefined && !isOtherType(item, found))
      this.ids.pair({ source: item.id, target: found.id });
    return found;
  }

  #namesakes(item: Item, body: Body = {}): readonly string[] {
    const paths = this.#byKey.get(keyOf(item, { ...item.body, ...body })) ?? [];
    return paths.filter((path) => !this.#claimed.has(path) && this.#run.to.items.has(path));
  }

  /** A complete move keeps IDs, so the copy of a deleted object cannot stand for a new one of its name. */
  #isPredecessor({ kind }: Item, path: string): boolean {
    const { snapshot, deletes } = this.#run;
    return snapshot !== undefined && (deletes || kind.stage !== "alias") && this.#formerPaths.has(path);
  }

  #refusal(item: Item, found: Item | undefined): string | undefined {
    const remedy = ", which is the copy of an earlier one. Import again with -delete";
    if (isOtherType(item, found))
      return `the path has a mount of another type here${this.#run.record.get(item.path) ? remedy : ""}`;
    if (found !== undefined) return undefined;
    return this.#namesakes(item).some((path) => this.#isPredecessor(item, path))
      ? `it has a namesake here${remedy}`
      : item.refusal;
  }

  /** An object that the source has deleted and created again takes over the copy of its predecessor. */
  #succeed(item: Item, path: string): void {
    const { record, from } = this.#run;
    const former = this.#formerPaths.get(path);
    const imported = record.get(former ?? "");
    if (former === undefined || imported === undefined || from.unread.has(former)) return;
    record.set(former, undefined);
    record.set(item.path, { ...imported, path });
  }

  #pair(item: Item, path: string): void {
    this.#paths.set(item.path, path);
    this.#claimed.add(path);
  }

  #obstacle(item: Item, found: Item | undefined, missing: readonly string[], isJoined: boolean): Result | undefined {
    const leftOut = (reason: string | undefined): Result | undefined =>
      reason === undefined ? undefined : { state: "left out", reason };
    const { kind, body } = item;
    const type = String(body["type"]);
    if (isMount(kind) && type !== "token" && backendOfMount(this.#run.catalogue, item) === undefined) {
      return leftOut(`Strongroom has no ${kind === MOUNTS ? "engine" : "auth method"} of the type ${type}`);
    }
    const mount = this.#mounts.get(item.mount);
    const mounted = mount && this.results.get(mount.path)?.state;
    if (mount !== undefined && (mounted === "failed" || this.found(mount) === undefined)) {
      return leftOut("Its mount did not arrive");
    }
    if (kind !== POLICY && missing.length > 0) return leftOut("It refers to an object that did not arrive");
    const own = isJoined ? undefined : kind.obstacle?.(body, item);
    const waits = found === undefined && (kind.isLookedUp || (kind.pauses && own === undefined));
    return leftOut((waits ? this.#waiting.get(item.mount) : undefined) ?? own);
  }

  async #wanted(item: Item, found: Item | undefined, settings: Body): Promise<Omit<Wanted, "partial">> {
    const { kind } = item;
    // A mount that was here before keeps its description, and a role that rotates here has its own password.
    const isOwnMount = isMount(kind) && found !== undefined && this.#run.record.get(item.path)?.created === undefined;
    const rotates = kind.pauses === true && found !== undefined && found.body["paused"] !== true;
    const own = isOwnMount ? ["description", "local", "seal_wrap"] : rotates ? (kind.handsOut ?? []) : [];
    // `setup` and `invite` offer their auth method on the login page, and the people of this cluster need it there.
    const isListed = isOwnMount && found.body["listing_visibility"] === "unauth";
    const body = { ...without(settings, own), ...(isListed && { listing_visibility: "unauth" }) };
    // An export leaves a mount as it is, which matters only if that lifts a restriction of its logins.
    if (isOwnMount && this.#run.addsOnly)
      return { body: pick(body, kind === AUTH_MOUNTS ? looserSettings(found.body, body) : []), lost: [] };
    if (kind.write !== undefined) return { body, lost: [] };
    const apart = fieldsApart(kind);
    // In a plan, the mount of a new object may not exist yet.
    const isUnmounted = this.#run.plans && this.writes.get(this.#mounts.get(item.mount)?.path ?? "") === "new";
    const path = isUnmounted ? undefined : (found?.path ?? creationPath(item));
    const omitted = this.#importedFields(item, found).filter((name) => (item.body[name] ?? null) === null);
    const cleared = emptied(without(pick(found?.body ?? {}, omitted), own));
    const split = await this.#writable.split(kind, path, without({ ...body, ...cleared }, apart));
    // A field that cannot be written is not lost if it has the same value here.
    const lost = differences(found?.body ?? {}, pick(body, split.unknown));
    return { body: { ...split.body, ...pick(body, apart) }, lost };
  }

  /** The settings with a value here that the source shows, or has shown to an earlier import. */
  #importedFields({ kind, path, body }: Item, found: Item | undefined): readonly string[] {
    const shown = [...otherSettings(body, []), ...(this.#run.record.get(path)?.fields ?? [])];
    return otherSettings(pick(found?.body ?? {}, shown), kind.computed ?? []);
  }

  /** The reason for which the destination stays as it is. */
  #keeps(
    item: Item,
    found: Item | undefined,
    wanted: Body,
    { force = false, rejoins }: CopyOptions & { readonly rejoins: boolean },
  ): string | undefined {
    const { record, replace, snapshot, addsOnly } = this.#run;
    const earlier = record.get(item.path);
    // Until the cut-over of a complete move the source wins, but access that was ended here stays so.
    const hasEnded = found === undefined ? earlier?.login || item.kind.withId : found.body["disabled"] === true;
    const sourceWins = snapshot !== undefined && !hasEnded;
    const remedy = snapshot === undefined ? "" : ". End its access at the source too, and import again with -delete";
    if (found === undefined) return earlier === undefined || sourceWins ? undefined : `it was deleted here${remedy}`;
    const fields = differences(found.body, wanted).join(", ");
    if (addsOnly && !this.#isBlank(found)) return `it differs in ${fields}`;
    if (earlier === undefined) {
      if (this.isUntouched(found) || isBegun(item, found, wanted) || item.kind.isBridged?.(found.body))
        return undefined;
      return `it was made here, and differs in ${fields}${remedyFor(found, this.locksOut(found))}`;
    }
    if (!sourceWins && !this.isAsImported(found, item.path))
      return `it was changed here, and ${found.path} differs in ${fields}${remedy}`;
    if (this.locksOut(found)) return `its entity was disabled here${remedy}`;
    if (item.kind.replacesAll && secretsOf(item).length > 0 && !rejoins) {
      return `the source has changed ${fields}, and writing it would remove its secret here`;
    }
    return replace || force || earlier.partial ? undefined : `it differs in ${fields}; -replace brings the change`;
  }

  /** True if a single object still has the settings that its mount was created with. */
  #isBlank(found: Item): boolean {
    return this.#run.record.get(`${found.path}?default`)?.digest === this.#digest(found);
  }

  /** Without `hidden`, the object keeps the secrets that it has here. */
  async #write(item: Item, found: Item | undefined, wanted: Wanted, hidden?: HiddenSecrets): Promise<Result> {
    const [{ kind }, { body, lost, partial }, { target, to, record, plans }] = [item, wanted, this.#run];
    const policy = kind === POLICY ? String(body["policy"]) : undefined;
    const refusal = plans && predictedRefusal(item.path.slice(item.namespace.length), policy);
    if (refusal && (await target.isStrongroom())) return { state: "failed", reason: refusal };
    const isFirst = found === undefined || (item.name === "" && record.get(item.path) === undefined);
    const secrets = secretsOf(item).filter((name) => isFirst && !hidden?.join && kind.placeholders?.includes(name));
    // What is created again has lost all that was in it.
    if (found === undefined && record.get(item.path) && isMount(kind)) record.forget(mountPathOf(item));
    const isCopy = found !== undefined && this.isAsImported(found, item.path) && hidden?.wereImported === true;
    if (found) await (hidden?.join ?? kind).check?.({ ...this.#run, item, body, found, isCopy });
    if (found !== undefined && kind === ENTITY_ALIASES && !plans)
      await this.#loginEntities.adopt(target, found, body["canonical_id"]);
    const stored = plans
      ? { ...(found ?? item), body: { ...found?.body, ...body } }
      : await writeItem(this.#run, { item, body, found, isCopy }, { isFirst, secrets, hidden });
    if (!this.writes.has(item.path)) this.writes.set(item.path, found === undefined ? "new" : "changed");
    if (secrets.includes("bindpass")) this.#waiting.set(item.mount, "Enter the directory's bindpass, and import again");
    if (isFirst && kind.connects && !hidden?.join)
      this.#waiting.set(item.mount, "Enter the mount's credentials, and import again");
    if (stored === undefined) return { state: "failed", reason: "the destination accepted it, but does not show it" };
    // Some auth methods spell their aliases in lower case here. Only a write shows that, so each import repeats it.
    const { name } = stored.body;
    const isFolded = kind.stage === "alias" && name !== body["name"] && name === String(body["name"]).toLowerCase();
    const changed = differences(stored.body, isFolded ? { ...body, name } : body);
    const isRemovable = found === undefined && item.name !== "" && kind.byId === undefined && !isMount(kind);
    if (isRemovable && changed.some((name) => !kind.harmless?.includes(name))) {
      await target.call({ method: "DELETE", path: stored.path });
      return { state: "withheld", reason: `Strongroom stores its settings ${changed.join(", ")} differently` };
    }
    await hidden?.written(stored);
    to.items.set(stored.path, stored);
    this.#pair(item, stored.path);
    if (item.id !== undefined && stored.id !== undefined) this.ids.pair({ source: item.id, target: stored.id });
    this.#remember(item, stored, { partial: partial || isFolded, created: isMount(kind) && found === undefined });
    if (isMount(kind) && found === undefined && !plans) await this.#rememberDefaults(item);
    if (changed.length > 0)
      return { state: "different", reason: `Strongroom stores ${changed.join(", ")} differently`, partial };
    if (isFolded) return { state: "equal", lost, note: "Its name is in lower case here, also in templates" };
    return { state: "equal", lost: differences(stored.body, pick(item.body, lost)), partial };
  }

  /** Records a single object as untouched, so that a run after an interruption tells it from an operator's settings. */
  async rememberDefault(item: Item): Promise<void> {
    const { target, record, to } = this.#run;
    const blank = await readItem(target, item.kind, item, true);
    if (blank === undefined) return;
    record.set(`${item.path}?default`, { digest: this.#digest(blank) });
    // Settings that are equal already are not written. Some cannot be, such as the default issuer of a mount without one.
    to.items.set(blank.path, blank);
  }

  async #rememberDefaults(mount: Item): Promise<void> {
    const path = mountPathOf(mount);
    for (const item of this.#run.from.items.values()) {
      if (item.mount === path && item.name === "") await this.rememberDefault(item);
    }
    await this.#run.record.save();
  }

  #remember(item: Item, stored: Item, { partial, created }: { partial: boolean; created?: boolean }): void {
    const { record } = this.#run;
    const { kind } = item;
    record.set(`${item.path}?default`, undefined);
    record.set(item.path, {
      digest: this.#digest(stored),
      base: item.mount + kind.path,
      fields: this.#importedFields(item, stored),
      ...(stored.path !== item.path && { path: stored.path }),
      ...(partial && { partial }),
      ...((created || record.get(item.path)?.created) && { created: true }),
      ...((kind.stage === "login" || kind.stage === "alias" || kind === AUTH_MOUNTS) && { login: true }),
    });
  }

  #digest({ path, kind, body }: Item): string {
    const settings = Object.entries(without(kind.own?.(body) ?? body, [...(kind.computed ?? []), "last_update_time"]));
    const set = settings.filter(([, value]) => isSet(value)).map(([name, value]) => [name, normal(value, name)]);
    return this.#run.record.digest(path, Object.fromEntries(set));
  }
}

function isMount(kind: Kind): boolean {
  return kind === MOUNTS || kind === AUTH_MOUNTS;
}

/** True for two mounts of different types, or versions of KV. */
export function isOtherType({ kind, body }: Item, found: Item | undefined): boolean {
  return isMount(kind) && found !== undefined && differences(found.body, pick(body, ["type", "version"])).length > 0;
}

/** Says how an object that was made here gives way to that of the source. */
function remedyFor({ kind, path }: Item, locksOut: boolean): string {
  // Deleting a mount or a key would destroy data, and deleting a disabled entity would let its client in.
  if (kind.write || locksOut) return "";
  const givesAccess = kind.stage === "identity" || kind.stage === "alias" || kind.stage === "login";
  const care = givesAccess
    ? "Deleting it ends the access that it gives, which may be your own. Give that in another way first. Then, to"
    : "To";
  return `. ${care} take the source's: ${command("delete", path)}`;
}

function isDefaultOf({ kind, name }: Item, body: Body): boolean {
  return kind.isDefault?.(body, name) ?? (name === "" && !Object.values(body).some(isSet));
}

/** True if `found` is what an import leaves that is interrupted between the two requests for one object. */
function isBegun({ kind, id, body }: Item, found: Item, wanted: Body): boolean {
  if (kind === ENTITY_ALIASES) {
    return found.body["canonical_id"] === wanted["canonical_id"] && !isSet(found.body["custom_metadata"]);
  }
  if (found.body["offboarded"] || (found.body["disabled"] && !body["disabled"])) return false;
  const others = without(found.body, [...(kind.withId?.fields ?? []), ...(kind.computed ?? [])]);
  return kind.withId !== undefined && found.id === id && !Object.values(others).some(isSet);
}

/** Some auth methods ignore the case of names. */
function loginOf(accessor: unknown, alias: Item): string {
  return `${String(accessor)} ${String(alias.body["name"]).toLowerCase()}`;
}

function keyOf({ kind, mount }: Item, body: Body): string {
  return JSON.stringify([mount, kind.path, kind.byId?.key(body)]);
}
