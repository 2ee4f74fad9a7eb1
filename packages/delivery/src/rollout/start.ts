/**
 * Chooses the KV versions with which an instance of a group starts. A version that has not proved healthy needs a turn, like
 * any change. Without one the instance starts with the version that was last healthy. The same holds for the set of names
 * in a folder.
 */
import { isRetryable, type JsonObject } from "@strongroom/client/http";
import { asError } from "@strongroom/runtime";
import { type FolderNames, type KvVersion, kvVersionOf, type Versions } from "../difference.ts";
import type { Version } from "../issuer.ts";
import type { Source } from "../source.ts";
import { awaitHealth } from "./health.ts";
import type { GroupSettings, HealthProbe } from "./settings.ts";
import { LISTED_MAX, NOTHING, type Taken, Turn, type TurnParts } from "./turn.ts";

export interface StartParts extends TurnParts {
  readonly probe: HealthProbe;
  /** True once the application has got its first values. */
  readonly hasStarted: () => boolean;
  /** Resolves with true if the instance has joined its group, and so can take a turn. */
  readonly joined: Promise<boolean> | undefined;
  readonly note: (level: "info" | "warn", message: string) => void;
  /** Gives a turn back. `reason` is undefined if the instance is healthy with what it has `taken`. */
  readonly finish: (turn: Turn, reason: string | undefined, taken: Taken) => void;
  readonly begin: (turn: Turn) => void;
  readonly stopped: AbortSignal;
}

/** The group's answer about one secret. */
interface Standing {
  readonly state: string;
  readonly healthy: { readonly version: number; readonly time: string; readonly obstacle: string } | null;
}

/** The group's answer about one folder. */
interface FolderStanding {
  readonly state: string;
  readonly healthy: readonly string[] | null;
}

const ASK_MS = 5000;

export class Start {
  readonly #group: GroupSettings;
  readonly #parts: StartParts;
  /** All targets of an instance get the same version of a secret, also one that starts later. */
  readonly #chosen = new WeakMap<Source, Promise<Version>>();
  /** The last choice for each source that has been made. */
  readonly #adopted = new WeakMap<Source, Version>();
  #turn: Turn;
  #hasFailed = false;
  /** What the running turn covers. */
  #tried: Taken = NOTHING;
  #checking: Promise<void> | undefined;
  #asking: Promise<unknown> = Promise.resolve();

  constructor(group: GroupSettings, parts: StartParts) {
    this.#group = group;
    this.#parts = parts;
    this.#turn = new Turn(parts);
  }

  get turn(): Turn {
    return this.#turn;
  }

  /** Resolves when the turn of the start is over. Undefined if none is running. */
  get checking(): Promise<void> | undefined {
    return this.#checking;
  }

  /** Returns the version for the first delivery of a target. Throws `CallError` if the cluster is unavailable. */
  choose(source: Source, newest: Version): Promise<Version> {
    const named = kvVersionOf(source, newest);
    if (named === undefined) return Promise.resolve(newest);
    const decide = async (): Promise<Version> => {
      const version = await this.#decide(source, newest, named);
      this.adopt(new Map([[source, version]]));
      return version;
    };
    return this.#chosen.getOrInsertComputed(source, decide);
  }

  /** Returns the list of a folder for the first delivery. `present` finds its secrets that are not deleted. Throws like `choose`. */
  chooseNames(source: Source, newest: Version, present: () => Promise<readonly string[]>): Promise<Version> {
    const path = source.wanted.folder?.path ?? "";
    return this.#chosen.getOrInsertComputed(source, () =>
      present().then((names) => this.#decideNames(newest, { path, names })),
    );
  }

  /** Notes the versions that this instance takes. A target that is yet to start with another one renders again. */
  adopt(versions: Versions): void {
    for (const [source, version] of versions) {
      if (version?.secret?.kvVersion !== 2) continue;
      const before = this.#adopted.get(source) ?? version;
      this.#adopted.set(source, version);
      this.#chosen.set(source, Promise.resolve(version));
      if (before !== version) for (const dependent of source.dependents) dependent.changed(source);
    }
  }

  /** Makes the next choice anew, after a first delivery has failed. A later version may repair it. */
  forget(sources: Iterable<Source>): void {
    for (const source of sources) this.#chosen.delete(source);
  }

  /** Hands a failed turn on to the next change, whose success then clears the failure. */
  takeFailedTurn(): Turn | undefined {
    if (!this.#hasFailed) return undefined;
    const failed = this.#turn;
    this.#hasFailed = false;
    this.#turn = new Turn(this.#parts);
    return failed;
  }

  async #decide(source: Source, newest: Version, named: KvVersion): Promise<Version> {
    const { note, joined } = this.#parts;
    const { name } = this.#group;
    // The cluster must first learn of a turn that this instance's predecessor has left.
    const hasJoined = await joined;
    const { state = "idle", healthy = null } = (await this.#standingOf<Standing>("start", named)) ?? {};
    const takeNewest = (reason: string): Version => {
      const taken = `starting with version ${named.version} of ${named.path}, which has not proved healthy in the group ${name}`;
      note("warn", `${taken}: ${reason}`);
      return newest;
    };
    if (healthy === null) return state === "idle" ? newest : takeNewest("no healthy version is known");
    if (healthy.version === named.version && Date.parse(healthy.time) === Date.parse(named.time)) return newest;
    const subject = `version ${named.version} of ${named.path}`;
    if (await this.#mayTry(hasJoined, state, subject, { ...NOTHING, secrets: [named] })) return newest;
    if (healthy.obstacle !== "") return takeNewest(`version ${healthy.version} ${healthy.obstacle}`);
    const earlier = await this.#read(source, healthy.version);
    if (earlier === undefined) return takeNewest(`version ${healthy.version} cannot be read`);
    this.#noteHeldBack(state, `with version ${healthy.version} of ${named.path}`);
    return earlier;
  }

  async #decideNames(newest: Version, folder: FolderNames): Promise<Version> {
    const { note, joined } = this.#parts;
    const { path, names } = folder;
    if (newest.secret === undefined || names.length > LISTED_MAX) return newest;
    const hasJoined = await joined;
    const { state = "idle", healthy = null } = (await this.#standingOf<FolderStanding>("start-folder", folder)) ?? {};
    if (healthy === null) return newest;
    const added = names.filter((name) => !healthy.includes(name)).map((name) => path + name);
    const removed = healthy.filter((name) => !names.includes(name)).map((name) => path + name);
    if (added.length + removed.length === 0) return newest;
    const subject = `the present secrets of ${path}`;
    if (await this.#mayTry(hasJoined, state, subject, { ...NOTHING, folders: [folder] })) return newest;
    if (removed.length > 0) {
      const taken = `starting with ${subject}, which have not proved healthy in the group ${this.#group.name}`;
      note("warn", `${taken}: ${removed.join(", ")} cannot be read`);
      return newest;
    }
    this.#noteHeldBack(state, `without ${added.join(", ")}`);
    return { secret: { ...newest.secret, data: { keys: healthy } } };
  }

  /** True if the instance may start with something that has not proved healthy. */
  async #mayTry(hasJoined: boolean | undefined, state: string, subject: string, taken: Taken): Promise<boolean> {
    // An agent that exits after its work is in no group, and cannot see a turn to its end.
    if (hasJoined === undefined) return state === "idle";
    if (!hasJoined) return false;
    // The secrets of one start share a turn, so their requests do not overlap.
    const asking = this.#asking.then(() => this.#ask(subject, taken));
    this.#asking = asking;
    return asking;
  }

  #noteHeldBack(state: string, how: string): void {
    const why = state === "stopped" ? "has stopped" : "has no free turn";
    this.#parts.note("warn", `the rollout of ${this.#group.name} ${why}: starting ${how}`);
  }

  /** Undefined if the version cannot be read. Targets that fail must not wake each other with new copies of it. */
  async #read(source: Source, version: number): Promise<Version | undefined> {
    const adopted = this.#adopted.get(source);
    if (kvVersionOf(source, adopted)?.version === version) return adopted;
    return source.readEarlier(version).catch((error: unknown) => {
      if (isRetryable(error)) throw error;
      return undefined;
    });
  }

  /** Undefined if the cluster refuses the request. */
  async #standingOf<Answer>(verb: string, named: JsonObject): Promise<Answer | undefined> {
    try {
      return (await this.#parts.call(verb, named))["data"] as Answer | undefined;
    } catch (error) {
      if (isRetryable(error)) throw error;
      this.#parts.onError(asError(error));
      return undefined;
    }
  }

  async #ask(subject: string, taken: Taken): Promise<boolean> {
    const { maxUnavailable, healthTimeoutMs, name } = this.#group;
    const { stopped, begin, note, onError } = this.#parts;
    const turn = this.#turn;
    const terms = { max_unavailable: maxUnavailable, timeout: Math.ceil(healthTimeoutMs / 1000), ...taken };
    const answer = await turn.ask(terms, ASK_MS).catch((error: unknown) => onError(asError(error)));
    if (answer !== "granted" || stopped.aborted) {
      if (this.#checking === undefined) turn.giveBack({ result: "unused" });
      return false;
    }
    note("info", `starting with ${subject} in a turn of the group ${name}`);
    begin(turn);
    const { secrets, folders } = this.#tried;
    this.#tried = { secrets: [...secrets, ...taken.secrets], folders: [...folders, ...taken.folders] };
    this.#checking ??= this.#check(turn);
    return true;
  }

  async #check(turn: Turn): Promise<void> {
    const { probe, hasStarted, stopped, finish } = this.#parts;
    const whenStarted: HealthProbe = async (signal) => (hasStarted() ? probe(signal) : "the instance has not started");
    const reason = await awaitHealth({ ...this.#parts, probe: whenStarted }, this.#group, stopped);
    finish(turn, reason, this.#tried);
    this.#hasFailed = reason !== undefined;
    this.#tried = NOTHING;
    this.#checking = undefined;
  }
}
