/** Reconciles ExternalSecrets. Only the check for a hold waits for Strongroom: a value that arrives puts its object into the queue. */
import { asError, type Cancel, present } from "@strongroom/runtime";
import { type Condition, writeStatus } from "../cluster/conditions.ts";
import { orFail, SetupError } from "../cluster/errors.ts";
import { removeFinalizer } from "../cluster/finalizers.ts";
import { Informer } from "../cluster/informer.ts";
import { type KubeObject, keyOf, timestamp, versionOf } from "../cluster/objects.ts";
import { WorkQueue } from "../cluster/work-queue.ts";
import { type Catalog, NoAccessError, type Source } from "./catalog.ts";
import type { Connection } from "./connection.ts";
import type { Connections } from "./connections.ts";
import { EXTERNAL_SECRETS } from "./definitions.ts";
import { Feeds, type Wish } from "./feeds.ts";
import { FINALIZER, hasCurrentVersion } from "./left-behind.ts";
import { failureAt } from "./limits.ts";
import { type Entry, FORCE_ANNOTATION, MAX_INTERVAL_MS, type Plan, planOf, referencesOf } from "./plan.ts";
import { hashOf } from "./receipt.ts";
import { spareId } from "./spare.ts";
import type { Custom } from "./specs.ts";
import { type Outcome, Target, type TargetParts } from "./target.ts";
import { Renderer } from "./template.ts";

interface SyncParts extends Omit<TargetParts, "exists" | "renderer"> {
  readonly catalog: Catalog;
  readonly connections: Connections;
}

/** What the controller keeps of an ExternalSecret that it serves. */
interface Served {
  readonly uid: string;
  readonly feeds: Feeds;
  readonly renderer: Renderer;
  /** The logins of its entries, which stay open while it has no feed. */
  connections: readonly Connection[];
  /** The digest of the data that its Secret was last seen with. */
  data: string | undefined;
}

interface Work {
  readonly object: Custom;
  readonly plan: Plan;
  readonly feeds: Feeds;
  readonly target: Target;
}

const { kind: KIND } = EXTERNAL_SECRETS.resource;
/** Secrets of others are not watched, so one that is missing is looked for at this pace. */
const MISSING_MS = 10_000;
/** An object that is created within this time after the deletion of one with its name replaces that. */
const REPLACEMENT_MS = 600_000;

export class Sync {
  readonly informer: Informer<Custom>;
  readonly queue: WorkQueue;
  readonly #parts: SyncParts;
  readonly #served = new Map<string, Served>();
  /** The last `data` of objects that were deleted. */
  readonly #departed = new Map<string, { readonly data: string; readonly cancel: Cancel }>();
  /** The keys of the objects by the status that this term has found for them. */
  readonly #keys = { True: new Set<string>(), False: new Set<string>() };

  constructor(parts: SyncParts) {
    const { term } = parts;
    this.#parts = parts;
    this.informer = new Informer(term, { ...EXTERNAL_SECRETS, namespace: term.watchNamespace });
    this.queue = new WorkQueue({
      ...term,
      work: (key) => this.#reconcile(key),
      onError: (key, error) => term.logger.debug("an ExternalSecret will be tried again", { key, error }),
    });
    term.secrets.onChange(KIND, (key) => this.queue.add(key));
  }

  get connections(): Connection[] {
    return [...this.#served.values()].flatMap(({ feeds, connections }) => [...feeds.connections, ...connections]);
  }

  /** The spares that must stay. That of an object which fails is among them. */
  get spareIds(): string[] {
    return [...this.informer.values()].map(spareId);
  }

  async close(): Promise<void> {
    await this.queue.close();
    for (const { cancel } of this.#departed.values()) cancel();
  }

  /** Queues the ExternalSecrets that name a store or generator, or that are in a namespace. */
  addDependents({ kind, metadata }: KubeObject): void {
    const namespace = kind === "Namespace" ? metadata.name : metadata.namespace;
    for (const object of this.informer.values()) {
      if (namespace !== undefined && object.metadata.namespace !== namespace) continue;
      if (kind === "Namespace" || referencesOf(object).some(({ name }) => name === metadata.name)) {
        this.queue.add(keyOf(object.metadata));
      }
    }
  }

  async #reconcile(key: string): Promise<void> {
    const found = this.informer.get(key);
    const ours = found !== undefined && this.#serves(found) ? found : undefined;
    const isDeleted = found === undefined || found.metadata.deletionTimestamp !== undefined;
    const object = isDeleted ? undefined : ours;
    if (!isDeleted && ours === undefined && this.#served.has(key)) {
      const message = `this controller no longer serves the object: ${this.#parts.catalog.whyLeft(found)}`;
      this.#parts.term.events.record(found, { type: "Warning", reason: "HandedOver", message });
    }
    if (this.#served.get(key)?.uid !== object?.metadata.uid) this.#release(key);
    if (isDeleted && ours !== undefined)
      await removeFinalizer(this.#parts.term, this.informer.resource, ours, FINALIZER);
    if (object === undefined) return;
    const { uid } = object.metadata;
    const served = this.#served.getOrInsertComputed(key, () => ({
      uid,
      feeds: new Feeds(() => this.queue.add(key)),
      renderer: new Renderer(),
      connections: [],
      data: this.#departed.get(key)?.data,
    }));
    let outcome: Outcome | undefined;
    try {
      outcome = await this.#apply(object, served);
    } catch (error) {
      served.feeds.refuse();
      if (error instanceof NoAccessError || this.#hasLostSource(served)) {
        served.feeds.close({ staysInUse: true });
        served.connections = [];
      }
      if (!this.#parts.term.signal.aborted) await this.#reportFailure(object, asError(error));
      throw error;
    }
    served.data = outcome?.receipt?.data ?? served.data;
    if (outcome !== undefined) await this.#reportOutcome(object, outcome);
  }

  /** The credentials of a deleted object stay valid for the overlap too, since a replacement begins with a deletion. */
  #release(key: string): void {
    const { term } = this.#parts;
    const { feeds, data } = this.#served.get(key) ?? {};
    feeds?.close();
    term.secrets.forget(KIND, key);
    this.#served.delete(key);
    this.#count(key, undefined);
    if (data === undefined) return;
    this.#departed.get(key)?.cancel();
    this.#departed.set(key, { data, cancel: term.timers.after(REPLACEMENT_MS, () => this.#departed.delete(key)) });
  }

  /** An object that was served stays so when its store is deleted. */
  #serves(object: Custom): boolean {
    return this.#parts.catalog.whyLeft(object, { wasServed: this.#served.has(keyOf(object.metadata)) }) === undefined;
  }

  /** Returns undefined while values have yet to arrive. */
  async #apply(object: Custom, served: Served): Promise<Outcome | undefined> {
    const { feeds, renderer } = served;
    this.#checkAccess(object);
    const plan = planOf(object);
    const wishes = await this.#wishesOf(object, plan, served);
    const more = {
      renderer,
      exists: this.#exists.bind(this),
      request: requestOf(object, wishes),
      formerData: served.data,
    };
    const target = await Target.open({ ...this.#parts, ...more }, object, plan);
    if (target.isFinal) {
      feeds.close({ staysInUse: true });
      return target.keep();
    }
    feeds.want(wishes);
    // The Secret is still repaired from the last values, but it is not reported as current.
    const outcome = await this.#write({ object, plan, feeds, target }).catch((error: unknown) => {
      checkLogins(wishes);
      throw error;
    });
    checkLogins(wishes);
    if (outcome?.receipt === undefined || plan.refresh !== "always") return outcome;
    const unwatched = wishes.find(({ source, connection }) => source.store && !connection.isWatched());
    if (unwatched === undefined) return outcome;
    const message = `the Secret is read at each refreshInterval: the server gives the token of ${titleOf(unwatched.source)} no watch`;
    return { ...outcome, message };
  }

  async #write({ object, plan, feeds, target }: Work): Promise<Outcome | undefined> {
    const snapshot = feeds.snapshot();
    if (snapshot === undefined) return undefined;
    const outcome = await target.update(snapshot);
    snapshot.written();
    const nowMs = this.#parts.term.clock.wallMs();
    const delaysMs = outcome.reason === "SecretMissing" ? [MISSING_MS] : [];
    if (plan.refresh === "always") {
      const sinceMs = Number(outcome.receipt?.generatedAt) || nowMs;
      delaysMs.push(feeds.regenerate({ nowMs, sinceMs }) - nowMs);
      // The credential that external-secrets has left is replaced when that would have done so.
      const expires = [...snapshot.fetched.values()].some((fetched) => fetched.expires);
      if (expires && outcome.receipt?.credentials === "") delaysMs.push(Math.max(0, sinceMs + plan.intervalMs - nowMs));
      const hasOutsideTemplate = plan.target.template?.templateFrom?.some((from) => from.configMap ?? from.secret);
      if (hasOutsideTemplate) delaysMs.push(plan.intervalMs);
    }
    const delayMs = Math.min(...delaysMs);
    if (Number.isFinite(delayMs)) this.queue.addAfter(keyOf(object.metadata), Math.min(delayMs, MAX_INTERVAL_MS));
    return outcome;
  }

  /** An invalid spec keeps its credentials alive, but must not keep those of a store that it may no longer use. */
  #checkAccess(object: Custom): void {
    const { catalog } = this.#parts;
    const { namespace = "" } = object.metadata;
    for (const reference of referencesOf(object)) {
      if (catalog.ownerOf(reference, namespace) === "ours") catalog.resolve(reference, namespace);
    }
  }

  /** True if the source of a login is deleted or handed over. An invalid spec may no longer name it. */
  #hasLostSource({ feeds, connections }: Served): boolean {
    return [...feeds.connections, ...connections].some(({ source: { object } }) => {
      const { name, namespace = "" } = object.metadata;
      return this.#parts.catalog.ownerOf({ kind: object.kind, name }, namespace) !== "ours";
    });
  }

  async #wishesOf({ metadata }: Custom, plan: Plan, served: Served): Promise<Wish[]> {
    const { catalog, connections } = this.#parts;
    const { namespace = "", uid, annotations } = metadata;
    const bySource = Map.groupBy<Source, Entry>(plan.entries, (entry) => catalog.resolve(entry.source, namespace));
    const groups = [...bySource].map(([source, entries]) => {
      const title = titleOf(source);
      const connection = orFail(title, () => connections.of(source, namespace));
      return { source, entries, title, connection: present(connection, "a namespace has a login") };
    });
    served.connections = groups.map(({ connection }) => connection);
    const scope = `${uid} ${annotations?.[FORCE_ANNOTATION] ?? ""}`;
    const pollMs = plan.refresh === "always" ? plan.intervalMs : MAX_INTERVAL_MS;
    // Under another refresh policy, a value that has arrived may stay out of the Secret.
    const host = keyOf(metadata).slice(0, 253);
    const reportAs = plan.refresh === "always" ? { host, instance: KIND } : undefined;
    const opened = groups.map(async ({ title, ...group }) => {
      const delivery = await group.connection.open().catch((error: unknown) => Promise.reject(failureAt(title, error)));
      return { ...group, delivery, scope, pollMs, reportAs };
    });
    return Promise.all(opened);
  }

  #exists(namespace: string | undefined, writer: string): boolean {
    const [kind, name = ""] = writer.split("/");
    return kind !== KIND || this.informer.get(keyOf({ namespace, name })) !== undefined;
  }

  async #reportOutcome(object: Custom, { reason, message, hasChanged }: Outcome): Promise<void> {
    const { term } = this.#parts;
    const syncedResourceVersion = hasCurrentVersion(object)
      ? object.status?.["syncedResourceVersion"]
      : versionOf(object);
    const isNew = hasChanged || object.status?.["syncedResourceVersion"] !== syncedResourceVersion;
    const fields = {
      syncedResourceVersion,
      ...(reason === "SecretSynced" && { binding: { name: planOf(object).target.name } }),
      ...(isNew && { refreshTime: timestamp(term.clock.wallMs()) }),
    };
    if (hasChanged) {
      const [done, word] = reason === "SecretDeleted" ? ["Deleted", "deleted"] : ["Updated", "written"];
      term.events.record(object, { type: "Normal", reason: done, message: `the Secret was ${word}` });
      term.logger.debug(`a Secret was ${word}`, { key: keyOf(object.metadata) });
    }
    await this.#setReady(object, { status: "True", reason, message }, fields);
  }

  async #reportFailure(object: Custom, error: Error): Promise<void> {
    const { term } = this.#parts;
    const { message } = error;
    if (!(await this.#setReady(object, { status: "False", reason: "SecretSyncedError", message }))) return;
    term.events.record(object, { type: "Warning", reason: "UpdateFailed", message });
    term.logger.warn("an ExternalSecret fails", { key: keyOf(object.metadata), error });
  }

  #setReady(object: Custom, condition: Omit<Condition, "type">, fields = {}): Promise<boolean> {
    const parts = { ...this.#parts.term, informer: this.informer };
    this.#count(keyOf(object.metadata), condition.status);
    return writeStatus(parts, object, { condition: { type: "Ready", ...condition }, fields });
  }

  #count(key: string, status: Condition["status"] | undefined): void {
    const { ready, failing } = this.#parts.metrics;
    for (const keys of Object.values(this.#keys)) keys.delete(key);
    if (status !== undefined) this.#keys[status].add(key);
    ready.set(this.#keys.True.size);
    failing.set(this.#keys.False.size);
  }
}

function titleOf({ object }: Source): string {
  return `the ${object.kind} "${object.metadata.name}"`;
}

/** Throws `SetupError` if one of the logins brings no changes. */
function checkLogins(wishes: readonly Wish[]): void {
  for (const { connection, source } of wishes) {
    if (connection.fault !== undefined) throw new SetupError(`${titleOf(source)}: ${connection.fault}`);
  }
}

/** Changes when the owner asks for other generated values. A generator's server and login are not part of that. */
function requestOf({ metadata }: Custom, wishes: readonly Wish[]): string {
  const requests = wishes.flatMap(({ source: { generator } }) =>
    generator
      ? [[generator.path, generator.method, generator.parameters, generator.getParameters, generator.resultType]]
      : [],
  );
  return hashOf([requests, metadata.annotations?.[FORCE_ANNOTATION]]);
}
