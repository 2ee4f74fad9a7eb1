/**
 * Copies Secrets into Strongroom for PushSecrets. Neither side is watched, so a cycle of objects turns at most once a
 * minute. A failure, a missing Secret included, deletes nothing.
 */
import { asError, present } from "@strongroom/runtime";
import { type Condition, writeStatus } from "../cluster/conditions.ts";
import { SetupError } from "../cluster/errors.ts";
import { removeFinalizer, setFinalizers } from "../cluster/finalizers.ts";
import { Informer } from "../cluster/informer.ts";
import { type KubeObject, type KubeSecret, keyOf, SECRETS, timestamp, versionOf } from "../cluster/objects.ts";
import { aborted } from "../cluster/program.ts";
import { WorkQueue } from "../cluster/work-queue.ts";
import type { Connection } from "../external-secrets/connection.ts";
import type { Job, Shared } from "../external-secrets/job.ts";
import { failureAt } from "../external-secrets/limits.ts";
import { dataOf } from "../external-secrets/previous.ts";
import { hashOf, sorted } from "../external-secrets/receipt.ts";
import { References } from "../external-secrets/references.ts";
import { STATE_LABEL } from "../external-secrets/saved-state.ts";
import type { Custom } from "../external-secrets/specs.ts";
import { piecesOf, Renderer } from "../external-secrets/template.ts";
import type { Values } from "../external-secrets/values.ts";
import { PUSH_SECRETS, type PushSpec } from "./definition.ts";
import { overlaps, type Place, type PushPlan, placeOf, pushPlanOf, storesOf, whyPushIsLeft } from "./plan.ts";
import { isInUse, push, withdraw } from "./push.ts";
import { pushesCounter, pushSecretsGauge } from "./push-secrets-metrics.ts";
import { idOf, type Pushed, RECORD_FIELD, recordOf, recordPatch } from "./record.ts";
import { RemoteSecret } from "./remote-secret.ts";
import { isOlder, placesOfOthers, readerOf } from "./rivals.ts";

/** Both are those of external-secrets, so that either controller can finish a deletion. */
const FINALIZER = "pushsecret.externalsecrets.io/finalizer";
const STORE_FINALIZER = "secretstore.externalsecrets.io/finalizer";
/** The Secret is read at least this often. Strongroom is asked only if it has changed, or at the `refreshInterval`. */
const LOOK_MS = 60_000;

interface Served {
  readonly uid: string;
  readonly renderer: Renderer;
  readonly logins: Set<Connection>;
  isReady: boolean;
  /** The values of the last rendering, which a random template would not give again. */
  rendered?: { readonly inputs: string; readonly values: Values };
  /** The last complete push. `inputs` is a hash that stays in memory. */
  done?: { readonly inputs: string; readonly atMs: number };
}

/** One run for an object. `record` follows its writes. */
interface Run {
  readonly object: Custom;
  readonly served: Served;
  readonly record: Map<string, Pushed>;
}

export class PushSecrets implements Job {
  readonly #shared: Shared;
  readonly #informer: Informer<Custom>;
  readonly #queue: WorkQueue;
  readonly #served = new Map<string, Served>();
  #hasStarted = false;

  constructor(shared: Shared) {
    const { term } = shared;
    this.#shared = shared;
    this.#informer = new Informer(term, { ...PUSH_SECRETS, namespace: term.watchNamespace });
    this.#queue = new WorkQueue({
      ...term,
      // A key with a space is `KIND NAMESPACE/NAME` of a store that is being deleted.
      work: (key) => (key.includes(" ") ? this.#release(key) : this.#reconcile(key).finally(() => this.#count())),
      onError: (key, error) => term.logger.debug("a PushSecret will be tried again", { key, error }),
    });
  }

  get hasRunAll(): boolean {
    return this.#hasStarted && this.#queue.hasRunAll;
  }

  get connections(): Connection[] {
    return [...this.#served.values()].flatMap(({ logins }) => [...logins]);
  }

  async run(): Promise<void> {
    const { term, catalog } = this.#shared;
    const revisit = ({ kind, metadata }: KubeObject): void => {
      const namespace = kind === "Namespace" ? metadata.name : metadata.namespace;
      if (metadata.deletionTimestamp && kind.endsWith("Store")) this.#queue.add(`${kind} ${keyOf(metadata)}`);
      for (const { metadata: one } of this.#informer.values()) {
        if (namespace === undefined || one.namespace === namespace) this.#queue.add(keyOf(one));
      }
    };
    for (const informer of catalog.informers.values()) {
      for (const source of informer.values()) revisit(source);
      informer.onEdit(revisit);
    }
    catalog.namespaces?.onEdit(revisit);
    this.#informer.onEdit(({ metadata }) => this.#queue.add(keyOf(metadata)));
    await this.#informer.start(term.signal);
    this.#queue.start();
    this.#hasStarted = true;
    await aborted(term.signal);
    await this.#queue.close();
    this.#served.clear();
    this.#count();
  }

  /** external-secrets keeps a store until the PushSecrets that must delete through it are gone. */
  async #release(id: string): Promise<void> {
    const { term, catalog } = this.#shared;
    const [kind = "", key = ""] = id.split(" ");
    const informer = catalog.informers.get(kind);
    const store = informer?.get(key);
    if (informer === undefined || store?.metadata.deletionTimestamp === undefined || !catalog.serves(store)) return;
    const needs = (object: Custom): boolean =>
      object.metadata.finalizers?.includes(FINALIZER) === true &&
      (store.metadata.namespace ?? object.metadata.namespace) === object.metadata.namespace &&
      storesOf(object, catalog).some((one) => one.kind === kind && one.name === store.metadata.name);
    if ([...this.#informer.values()].some(needs)) throw new SetupError("a PushSecret still needs the store");
    await removeFinalizer(term, informer.resource, store, STORE_FINALIZER);
  }

  async #reconcile(key: string): Promise<void> {
    const { term, catalog } = this.#shared;
    const object = this.#informer.get(key);
    if (this.#served.get(key)?.uid !== object?.metadata.uid) this.#served.delete(key);
    if (object === undefined || whyPushIsLeft(object, catalog, this.#served.has(key)) !== undefined) {
      this.#served.delete(key);
      return;
    }
    const { uid, deletionTimestamp } = object.metadata;
    const served = this.#served.getOrInsertComputed(key, () => ({
      uid,
      renderer: new Renderer(),
      logins: new Set(),
      isReady: false,
    }));
    const run = { object, served, record: recordOf(object) };
    try {
      await (deletionTimestamp === undefined ? this.#apply(run) : this.#finish(run));
    } catch (error) {
      served.isReady = false;
      const { message } = asError(error);
      if (!term.signal.aborted && (await this.#report(run, { status: "False", reason: "Errored", message }))) {
        term.events.record(object, { type: "Warning", reason: "Errored", message });
      }
      throw error;
    }
  }

  async #apply(run: Run): Promise<void> {
    const { term, catalog } = this.#shared;
    const { object, served, record } = run;
    const plan = pushPlanOf(object, catalog);
    if (plan === undefined) throw new SetupError("the stores of spec.secretStoreRefs do not exist");
    const { spec, places, intervalMs } = plan;
    await this.#setFinalizer(object, spec.deletionPolicy === "Delete");
    const synced = object.status?.["syncedResourceVersion"];
    const isReady = object.status?.conditions?.some(({ status }) => status === "True") === true;
    const isOnce = !Number.isFinite(intervalMs);
    if (isOnce && isReady && typeof synced === "string" && synced.startsWith(`${object.metadata.generation}-`)) {
      served.isReady = true;
      served.logins.clear();
      return;
    }

    const secret = await this.#secretOf(object, spec);
    const { values, inputs: rendered } = await this.#valuesOf(run, spec, secret);
    const stores = places.map(({ source: { object: store } }) => `${store.metadata.uid} ${versionOf(store)}`);
    const inputs = hashOf([rendered, versionOf(object), stores]);
    const nowMs = term.clock.monotonicMs();
    if (!served.isReady || served.done?.inputs !== inputs || nowMs >= served.done.atMs + intervalMs) {
      served.logins.clear();
      const hasChanged = await this.#pushAll(run, plan, { secret, values, isRepair: served.done?.inputs === inputs });
      const unwanted = [...record.values()].filter((pushed) => !places.some((place) => idOf(place) === idOf(pushed)));
      if (spec.deletionPolicy === "Delete") await this.#withdrawAll(run, unwanted, places);
      for (const pushed of unwanted) record.delete(idOf(pushed));
      served.done = { inputs, atMs: nowMs };
      served.isReady = true;
      const message = "the Secret is pushed";
      if (hasChanged) term.events.record(object, { type: "Normal", reason: "Synced", message });
      const fields = { syncedResourceVersion: versionOf(object), refreshTime: timestamp(term.clock.wallMs()) };
      await this.#report(run, { status: "True", reason: "Synced", message }, fields);
    }
    if (!isOnce) this.#queue.addAfter(keyOf(object.metadata), Math.min(intervalMs, LOOK_MS));
  }

  async #pushAll(
    run: Run,
    { spec, places }: PushPlan,
    { secret, values, isRepair }: { secret: KubeSecret; values: Values; isRepair: boolean },
  ): Promise<boolean> {
    const { term, catalog } = this.#shared;
    const { object, record } = run;
    const { namespace = "" } = object.metadata;
    const others = placesOfOthers(object, this.#informer.values(), catalog);
    let hasChanged = false;
    for (const place of places) {
      const rival = others.find((other) => overlaps(place, other) && isOlder(other.owner, object));
      if (rival) throw new SetupError(`the PushSecret "${rival.owner.metadata.name}" already writes ${place.path}`);
      const fight = `PushSecret ${keyOf(object.metadata)} ${idOf(place)}`;
      const beforeChange = (): void => {
        const reader = readerOf(place, secret, this.#shared);
        if (reader)
          throw new SetupError(`the ExternalSecret "${reader}" reads ${place.path} into the Secret: a push would loop`);
        if (isRepair) term.secrets.repairs.admit(fight, place.path, () => this.#queue.add(keyOf(object.metadata)));
      };
      const given = { namespace, values, beforeChange, ifNotExists: spec.updatePolicy === "IfNotExists" };
      const outcome = await push(await this.#read(run, place), place, { ...given, wasPushed: record.has(idOf(place)) });
      if (outcome !== "skipped") record.set(idOf(place), place);
      if (outcome !== "written") continue;
      hasChanged = true;
      pushesCounter(term.metrics).add();
      if (isRepair) term.secrets.repairs.count(fight);
    }
    return hasChanged;
  }

  async #finish(run: Run): Promise<void> {
    const { object, record } = run;
    if (object.metadata.finalizers?.includes(FINALIZER) !== true) return;
    const { deletionPolicy } = (object.spec ?? {}) as Partial<PushSpec>;
    if (deletionPolicy === "Delete") await this.#withdrawAll(run, [...record.values()], []);
    await removeFinalizer(this.#shared.term, this.#informer.resource, object, FINALIZER);
  }

  /** Leaves what is still wanted, and what the store's consent no longer covers. */
  async #withdrawAll(run: Run, all: readonly Pushed[], wanted: readonly Place[]): Promise<void> {
    const { term, catalog } = this.#shared;
    const { object } = run;
    const { namespace = "" } = object.metadata;
    const used = [...wanted, ...placesOfOthers(object, this.#informer.values(), catalog)];
    for (const { store, item } of all) {
      const [kind = "", name = ""] = store.split("/");
      let place: Place;
      try {
        place = placeOf(catalog.resolve({ kind, name }, namespace), item, namespace);
      } catch (error) {
        const message = `"${item.match.remoteRef.remoteKey}" stays in Strongroom: ${asError(error).message}`;
        term.events.record(object, { type: "Warning", reason: "NotDeleted", message });
        continue;
      }
      if (await isInUse(place, used, (one) => this.#read(run, one))) continue;
      const remote = await this.#read(run, place);
      if (await withdraw(remote, place, { namespace, wasPushed: true })) pushesCounter(term.metrics).add();
    }
  }

  async #read({ object, served }: Run, place: Place): Promise<RemoteSecret> {
    try {
      const connection = present(
        this.#shared.connections.of(place.source, object.metadata.namespace),
        "a namespace has a login",
      );
      served.logins.add(connection);
      const delivery = await connection.open();
      await delivery.authenticated();
      return await RemoteSecret.read(delivery, place).catch((error: unknown) => {
        connection.denied();
        throw error;
      });
    } catch (error) {
      throw failureAt(place.store, error);
    }
  }

  async #secretOf({ metadata: { namespace } }: Custom, { selector }: PushSpec): Promise<KubeSecret> {
    const { name } = selector.secret;
    const secret = await this.#shared.term.api.get<KubeSecret>(SECRETS, { namespace, name });
    if (secret === undefined) throw new SetupError(`the Secret "${name}" does not exist`);
    if (secret.metadata.labels?.[STATE_LABEL] !== undefined) throw new SetupError(`"${name}" is a controller's state`);
    // The author of a store chooses the server, and the controller's account can read every Secret.
    const token = dataOf(secret).get("token")?.trim();
    if (token && (await this.#shared.term.api.isOwnToken(token)))
      throw new SetupError(`"${name}" is the controller's token`);
    return secret;
  }

  async #valuesOf(
    { object, served }: Run,
    { template }: PushSpec,
    secret: KubeSecret,
  ): Promise<{ inputs: string; values: Values }> {
    const { term } = this.#shared;
    const data = dataOf(secret);
    const pieces = template ? await piecesOf(template, new References(term.api, object.metadata.namespace ?? "")) : [];
    const inputs = hashOf([sorted(data), template, pieces]);
    if (served.rendered?.inputs === inputs) return served.rendered;
    // As in external-secrets, the keys of the Secret stay beside those of the template.
    const own = template ? served.renderer.render(inputs, { template, pieces }, data, term).data : [];
    served.rendered = { inputs, values: new Map([...data, ...own]) };
    return served.rendered;
  }

  async #setFinalizer(object: Custom, isWanted: boolean): Promise<void> {
    const { finalizers = [] } = object.metadata;
    if (finalizers.includes(FINALIZER) === isWanted) return;
    const next = isWanted ? [...finalizers, FINALIZER] : finalizers.filter((one) => one !== FINALIZER);
    this.#informer.remember(await setFinalizers(this.#shared.term.api, this.#informer.resource, object, next));
  }

  #report({ object, record }: Run, condition: Omit<Condition, "type">, fields = {}): Promise<boolean> {
    const change = {
      condition: { type: "Ready", ...condition },
      fields: { ...fields, [RECORD_FIELD]: recordPatch(object, record.values()) },
    };
    return writeStatus({ ...this.#shared.term, informer: this.#informer }, object, change);
  }

  #count(): void {
    const { metrics } = this.#shared.term;
    const ready = [...this.#served.values()].filter(({ isReady }) => isReady).length;
    pushSecretsGauge(metrics, "true").set(ready);
    pushSecretsGauge(metrics, "false").set(this.#served.size - ready);
  }
}
