/**
 * Brings one object at a time to the destination. The object passes five steps, and the first that has a result ends the copy:
 *
 * 1. Has it a place here? `Counterparts` finds its counterpart, and `Obstacles` what it depends on. It may fail or be left out.
 * 2. Is it here already? `WantedSettings` says what the copy should have. It may be equal.
 * 3. Is it to be written? It may be a default, or not selected.
 * 4. May it be written? It is withheld if it would grant more, and stays different if `Conflicts` keeps the destination's.
 * 5. `ObjectWriter` writes it, reads it back, and compares.
 */
import { Failures } from "../failures.ts";
import { Conflicts } from "./conflicts.ts";
import type { CopyOptions, Result } from "./copy-result.ts";
import { Counterparts } from "./counterparts.ts";
import { HiddenSecrets } from "./hidden-secrets.ts";
import type { Ids } from "./ids.ts";
import type { ImportRun } from "./import-run.ts";
import { type Item, without } from "./kind.ts";
import { type LocalGrants, localGrants } from "./local-grants.ts";
import { LockOuts } from "./lock-outs.ts";
import { ObjectWriter, type PendingWrite } from "./object-writer.ts";
import { Obstacles } from "./obstacles.ts";
import { hasDefaults, Provenance } from "./provenance.ts";
import { differences } from "./settings.ts";
import { WantedSettings } from "./wanted-settings.ts";

/** What has arrived at the destination. */
export type Copies = Pick<Copier, "found" | "results" | "ids" | "localGrants" | "lockedEntityOf">;

/** An object on its way through the steps. */
interface Candidate extends PendingWrite {
  readonly options: CopyOptions;
  readonly hidden: HiddenSecrets;
  /** Why it cannot be written. It may still be equal to its counterpart. */
  readonly obstacle: string | undefined;
  /** The counterpart has the wanted settings. */
  readonly isEqual: boolean;
  readonly isUntouched: boolean;
  /** The settings that cannot move, and that may have an effect on access. */
  readonly lostRestrictions: readonly string[];
}

export class Copier {
  /** The key is the path at the source. */
  readonly results: Map<string, Result> = new Map();
  readonly provenance: Provenance;
  readonly lockOuts: LockOuts;
  readonly #run: ImportRun;
  readonly #counterparts: Counterparts;
  readonly #obstacles: Obstacles;
  readonly #wanted: WantedSettings;
  readonly #conflicts: Conflicts;
  readonly #writer: ObjectWriter;

  constructor(run: ImportRun) {
    const [counterparts, provenance] = [new Counterparts(run), new Provenance(run)];
    this.#run = run;
    this.#counterparts = counterparts;
    this.provenance = provenance;
    this.lockOuts = new LockOuts(run, provenance);
    this.#obstacles = new Obstacles(run, counterparts, this.results);
    this.#wanted = new WantedSettings(run, provenance);
    this.#conflicts = new Conflicts(run, provenance, this.lockOuts);
    this.#writer = new ObjectWriter(run, { counterparts, provenance, obstacles: this.#obstacles });
  }

  get ids(): Ids {
    return this.#counterparts.ids;
  }

  /** The objects that were written, by their paths at the source. */
  get writes(): ReadonlyMap<string, "changed" | "new"> {
    return this.#writer.writes;
  }

  /** Returns the counterpart of an object of the source that has been matched or copied. */
  found(item: Item): Item | undefined {
    return this.#counterparts.of(item);
  }

  /** Finds the counterpart of an object that has not been copied yet. */
  match(item: Item): Item | undefined {
    return this.#counterparts.match(item);
  }

  /** Returns the ID of the entity, if an entity alias of the source leads to one that was disabled here. */
  lockedEntityOf(alias: Item): string | undefined {
    return this.lockOuts.entityOf(this.ids.get(alias.body["mount_accessor"]), alias);
  }

  localGrants(): LocalGrants {
    return localGrants(this.#run, this.#counterparts);
  }

  /** A refusal of the destination is the result `failed`. Throws if a server is unavailable. */
  async copy(item: Item, options: CopyOptions = {}): Promise<Result> {
    const failures = new Failures();
    const hidden = new HiddenSecrets(this.#run, item);
    const done = await failures.attempt(item.path, () => this.#passSteps(item, hidden, options));
    const outcome: Result = done ?? { state: "failed", reason: failures.reasons.get(item.path) ?? "" };
    const joined = hidden.problem ?? (hidden.join && (outcome.reason ?? true));
    const result: Result = { ...outcome, ...(joined !== undefined && { joined }) };
    if (done === undefined && item.kind.pauses && item.kind.path === "static-role/") {
      const reason = `The directory must accept the engine's password first, and ${item.path} failed`;
      this.#obstacles.holdMountOf(item, reason);
    }
    this.results.set(item.path, result);
    return result;
  }

  async #passSteps(item: Item, hidden: HiddenSecrets, options: CopyOptions): Promise<Result> {
    const candidate = await this.#place(item, hidden, options);
    if ("state" in candidate) return candidate;
    return (
      (await this.#compare(candidate)) ??
      this.#skip(candidate) ??
      (await this.#forbid(candidate)) ??
      (await this.#write(candidate))
    );
  }

  /** Step 1 returns a result if the object has no place at the destination. */
  async #place(item: Item, hidden: HiddenSecrets, options: CopyOptions): Promise<Candidate | Result> {
    const { kind } = item;
    const ignored = [...(kind.computed ?? []), kind.id ?? "", ...(hidden.join?.supersedes ?? [])];
    const { body, missing, dropped } = this.ids.translate(without(item.body, ignored));
    const found = this.#counterparts.match(item, body);
    const refusal = this.#counterparts.refusal(item, body);
    if (refusal !== undefined) return { state: "failed", reason: refusal };
    const lacksReference = missing.length > 0;
    const obstacle = this.#obstacles.of(item, { lacksReference, isJoined: hidden.join !== undefined });
    if (obstacle !== undefined && found === undefined) return { state: "left out", reason: obstacle };

    const isMounted = !this.#run.plans || this.writes.get(this.#obstacles.mountOf(item)?.path ?? "") !== "new";
    const wanted = await this.#wanted.of(item, found, { ...body, ...options.override }, isMounted);
    return {
      ...wanted,
      item,
      found,
      options,
      hidden,
      obstacle,
      partial: lacksReference || dropped.length > 0 || options.override !== undefined,
      isEqual: found !== undefined && differences(found.body, wanted.body).length === 0,
      isUntouched: found !== undefined && this.provenance.isUntouched(found),
      lostRestrictions: [...wanted.lost, ...(item.lost ?? [])].filter((name) => !kind.harmless?.includes(name)),
    };
  }

  /** Step 2 returns a result if the counterpart is equal, or has a secret that the source's settings would not fit. */
  async #compare(candidate: Candidate): Promise<Result | undefined> {
    const { item, found, hidden, isEqual, isUntouched, lostRestrictions } = candidate;
    if (found === undefined) return undefined;
    const areSecretsDue = await hidden.areDue(found, isUntouched);
    // An object without a `body` consists of its secrets alone.
    const isOnlySecrets = item.kind.body === undefined && item.kind.obstacle !== undefined;
    const isOther = !isEqual || this.#run.record.get(item.path) === undefined || isOnlySecrets;
    if (hidden.join && hidden.problem !== undefined && isOther) return { state: "different", reason: hidden.problem };
    return isEqual && lostRestrictions.length === 0 && !areSecretsDue ? this.#adopt(candidate, found) : undefined;
  }

  /** Records an equal counterpart as the copy, so that later imports may change it. */
  #adopt({ item, lost, partial, options }: Candidate, found: Item): Result {
    if (!item.selected) return { state: "equal" };
    const wasCreated = this.#run.record.get(item.path)?.created !== undefined;
    // A later run takes an override back, so the record must not claim what an operator has disabled.
    const wasDisabledHere = options.override !== undefined && this.lockOuts.includes(found);
    if (!wasDisabledHere && !this.#run.administrators.owns(found)) this.provenance.remember(item, found, { partial });
    const isBuiltIn = hasDefaults(item) && (item.kind.stage !== "mount" || item.body["type"] === "token");
    return { state: isBuiltIn && !wasCreated ? "default" : "equal", lost, partial };
  }

  /** Step 3 returns a result if the object differs, and is not meant to be written. */
  #skip({ item, found, obstacle }: Candidate): Result | undefined {
    const { kind } = item;
    if (found !== undefined && kind.keepsNamesake)
      return { state: "default", note: "This cluster keeps its own of this name" };
    if (obstacle !== undefined) return { state: "left out", reason: obstacle };
    if (!item.selected) return { state: "left out", reason: "-only excludes it" };
    // A namespace cannot take what the source has made for its whole cluster by itself.
    const isOfOtherLevel = this.#run.target.inNamespace && kind.builtIn?.includes(item.name);
    const wasCopied = found !== undefined && this.#run.record.get(item.path) !== undefined;
    return kind.clusterWide && (isOfOtherLevel || (hasDefaults(item) && !wasCopied)) ? { state: "default" } : undefined;
  }

  /** Step 4 returns a result if the write would lift a restriction, or destroy what the destination must keep. */
  async #forbid(candidate: Candidate): Promise<Result | undefined> {
    const { item, found, body, partial, hidden, options, isEqual, isUntouched, lostRestrictions } = candidate;
    if (lostRestrictions.length > 0)
      return { state: "withheld", reason: `Strongroom lacks its settings ${lostRestrictions.join(", ")}` };
    const unread = this.#whyUnread(item);
    if (unread !== undefined) return { state: "failed", reason: unread };
    const hasSecrets = (await hidden.mayReplace(found, isUntouched)) && hidden.join !== undefined;
    const change = { item, wanted: body, force: options.force === true, hasSecrets };
    const conflict = isEqual ? undefined : this.#conflicts.of(change, found);
    if (conflict !== undefined) return { state: "different", reason: conflict, partial };
    return options.withhold === undefined ? undefined : { state: "withheld", reason: options.withhold };
  }

  /** Step 5 writes the object, and its secrets unless those here were entered or rotated here. */
  async #write(candidate: Candidate): Promise<Result> {
    const { found, hidden, isUntouched } = candidate;
    return this.#writer.write(candidate, (await hidden.mayReplace(found, isUntouched)) ? hidden : undefined);
  }

  /** Says why the object's place could not be read here. A write could replace an object there unseen. */
  #whyUnread({ path }: Item): string | undefined {
    const { unread, unknown } = this.#run.to;
    return [...unread, ...unknown].find(([at]) => `${path}/`.startsWith(at.endsWith("/") ? at : `${at}/`))?.[1];
  }
}
