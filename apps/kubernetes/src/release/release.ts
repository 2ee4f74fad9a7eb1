/** The objects of one release of the Helm chart: its StatefulSet, pods, claims, configuration and join tokens. */
import { NetworkError } from "@strongroom/network";
import { asError, sleep } from "@strongroom/runtime";
import type { Access } from "../cluster/access.ts";
import { ignoring, SetupError, statusOf } from "../cluster/errors.ts";
import { KubeApi } from "../cluster/kube-api.ts";
import {
  CONFIG_MAPS,
  type KubeObject,
  type KubeSecret,
  memberOf,
  type ObjectName,
  PODS,
  type Resource,
  resourceOf,
  SECRETS,
  type TextMap,
} from "../cluster/objects.ts";
import type { Program } from "../cluster/program.ts";
import { forwardPort, type Tunnel } from "./pod-streams.ts";
import { findStatefulSet, instanceOf, type WantedRelease } from "./stateful-sets.ts";
import { CLAIMS, type Claim, type LivePod, type PodSpec, STATEFUL_SETS, type StatefulSet } from "./workloads.ts";

export interface ReleaseParts extends Pick<Program, "clock" | "timers" | "entropy"> {
  readonly access: Access;
  /** The limit of each wait. */
  readonly timeoutMs: number;
  /** Gets the reason of a wait that lasts. */
  readonly onWait: (reason: string) => void;
}

/** docs/formats/kubernetes.md describes them. */
type Note = "setup" | "was-ready" | "recovery" | "only-pod" | "key-collected";
type Texts = Readonly<Record<string, string | null>>;

/** The init container in which a server's pod waits during a recovery. */
export const GATE = "gate";
export const CLAIM_MARKS = { wasReady: "strongroom.io/was-ready", leaves: "strongroom.io/leaves" } as const;
export const API_PORT = 8200;
export const BUDGETS: Resource = resourceOf("policy/v1", "PodDisruptionBudget");
export const MANAGER = "strongroom-operator";
const POLL_MS = 1000;
/** A wait is reported once its reason has lasted this long. */
const QUIET_MS = 20_000;
const NUDGE_MS = 5000;

/** The methods throw the errors of `KubeApi`, and `SetupError`. */
export class Release {
  readonly api: KubeApi;
  readonly parts: ReleaseParts;
  readonly namespace: string;
  /** The name of the StatefulSet and of the Service. */
  readonly name: string;
  /** The name that Helm knows. */
  readonly instance: string;
  /** The template of the pods, as it was when the release was found. */
  readonly template: PodSpec;
  readonly #nudgedMs = new Map<string, number>();

  private constructor(parts: ReleaseParts, api: KubeApi, set: StatefulSet) {
    const { metadata, spec } = set;
    this.parts = parts;
    this.api = api;
    this.namespace = metadata.namespace ?? "";
    this.name = metadata.name;
    this.instance = instanceOf(set);
    this.template = spec.template.spec;
  }

  /** Finds the only release with a server in the namespace, or the one of that name. */
  static async find(
    wanted: WantedRelease,
    parts: ReleaseParts,
    api: KubeApi = new KubeApi(parts.access),
  ): Promise<Release> {
    return new Release(parts, api, await findStatefulSet(api, wanted.namespace ?? parts.access.namespace, wanted));
  }

  /** The name that the servers' certificate must have. */
  get host(): string {
    return `${this.name}.${this.namespace}.svc`;
  }

  /** Returns one of the operator's commands for this release, to be printed. */
  command(name: string, ...rest: readonly string[]): string {
    return [`strongroom kubernetes ${name} -namespace=${this.namespace} -release=${this.instance}`, ...rest].join(" ");
  }

  named(name: string): ObjectName {
    return { namespace: this.namespace, name };
  }

  /** Returns the names of the pods from 0 up to `count`. */
  podNames(count: number): string[] {
    return Array.from({ length: count }, (_, ordinal) => `${this.name}-${ordinal}`);
  }

  /** Returns the pods that the StatefulSet runs, or tries to. */
  async wantedPods(): Promise<string[]> {
    return this.podNames((await this.statefulSet()).spec.replicas);
  }

  /** Returns undefined for a name that no pod of this release can have. */
  ordinalOf(pod: string): number | undefined {
    const rest = pod.slice(this.name.length);
    return pod.startsWith(this.name) && /^-(?:0|[1-9]\d{0,3})$/.test(rest) ? Number(rest.slice(1)) : undefined;
  }

  /** Returns the name of the Secret behind a volume of the pods. */
  secretOf(volume: "tls" | "join"): string | undefined {
    return this.template.volumes?.find(({ name }) => name === volume)?.secret?.secretName;
  }

  /** Returns the folder at which the server mounts a volume. */
  folderOf(volume: "audit" | "backups"): string | undefined {
    return this.template.containers[0]?.volumeMounts?.find(({ name }) => name === volume)?.mountPath;
  }

  async statefulSet(): Promise<StatefulSet> {
    const found = await this.api.get<StatefulSet>(STATEFUL_SETS, this.named(this.name));
    if (found !== undefined) return found;
    throw new SetupError(
      `The StatefulSet ${this.name} does not exist. If a change of the volumes was interrupted, run that command again.`,
    );
  }

  /** Returns a note of the commands. In their first format, the notes of the set-up are annotations of the StatefulSet. */
  async note(name: Note): Promise<string | undefined> {
    const noted = (await this.secret(`${this.name}-state`))?.texts[name];
    if (noted !== undefined || (name !== "setup" && name !== "was-ready")) return noted;
    return (await this.statefulSet()).metadata.annotations?.[`strongroom.io/${name}`];
  }

  /** Changes notes in one step; null removes one. Their Secret has no owner, so it outlives the StatefulSet and the claims. */
  async setNotes(notes: Readonly<Partial<Record<Note, string | null>>>): Promise<void> {
    await this.putSecret(`${this.name}-state`, notes, { ownerReferences: null });
  }

  pod(name: string): Promise<LivePod | undefined> {
    return this.api.get<LivePod>(PODS, this.named(name));
  }

  claim(pod: string, volume: "data" | "audit" = "data"): Promise<Claim | undefined> {
    return this.api.get<Claim>(CLAIMS, this.named(`${volume}-${pod}`));
  }

  /** Marks a data claim as that of a member, or as that of one which leaves the cluster of this ID. */
  async markClaim(pod: string, leaves: string | null = null): Promise<void> {
    const annotations = { [CLAIM_MARKS.wasReady]: "true", [CLAIM_MARKS.leaves]: leaves };
    await this.api.patch(CLAIMS, this.named(`data-${pod}`), { metadata: { annotations } });
  }

  /** Returns the data claims by their pods. */
  async claims(): Promise<Map<string, KubeObject>> {
    const all = await this.api.list(CLAIMS, { namespace: this.namespace, metadataOnly: true });
    const pairs = all.map((claim) => [/^data-(.*)/.exec(claim.metadata.name)?.[1] ?? "", claim] as const);
    return new Map(pairs.filter(([pod]) => this.ordinalOf(pod) !== undefined));
  }

  /** Returns how a pod finds its cluster, or by default the configuration of all pods. Undefined if the chart wrote none. */
  async podConfig(pod = "strongroom"): Promise<string | undefined> {
    const found = await this.api.get<{ readonly data?: TextMap }>(CONFIG_MAPS, this.named(`${this.name}-config`));
    return memberOf(found?.data, `${pod}.hcl`);
  }

  /** Returns the text of each key of a Secret. */
  async secret(name: string): Promise<(KubeSecret & { readonly texts: TextMap }) | undefined> {
    const secret = await this.api.get<KubeSecret>(SECRETS, this.named(name));
    const texts = Object.entries(secret?.data ?? {}).map(([key, data]) => [
      key,
      Buffer.from(data, "base64").toString(),
    ]);
    return secret && { ...secret, texts: Object.fromEntries(texts) };
  }

  /** Changes keys of a Secret that the chart does not render, and creates it if need be. Null removes a key. */
  async putSecret(name: string, texts: Texts, metadata: object = {}): Promise<KubeSecret> {
    const patch = () => this.api.patch<KubeSecret>(SECRETS, this.named(name), { metadata, data: encoded(texts) });
    if ((await this.secret(name)) !== undefined) return patch();
    const data = encoded(Object.fromEntries(Object.entries(texts).filter(([, text]) => text !== null)));
    const body = { metadata: { ...metadata, name }, data };
    const creation = this.api.create<KubeSecret>(SECRETS, { namespace: this.namespace }, body);
    return (await creation.catch(ignoring(409))) ?? patch();
  }

  /** Sets the number of pods. The members must be ready for that, and the operator must commit the same number. */
  async resize(replicas: number): Promise<void> {
    // The chart's admission policy lets this annotation through.
    const allowing = (count: string | null) => ({ annotations: { "strongroom.io/shrink-to": count } });
    await this.change(STATEFUL_SETS, this.named(this.name), { metadata: allowing(`${replicas}`), spec: { replicas } });
    await this.change(STATEFUL_SETS, this.named(this.name), { metadata: allowing(null) });
  }

  /** Lets evictions take as many pods as a cluster of this size can lose, unless the values name a number. */
  async fitBudget(replicas: number): Promise<void> {
    const budget = await this.api.get(BUDGETS, this.named(this.name));
    if (budget?.metadata.annotations?.["strongroom.io/follows-replicas"] === undefined) return;
    const maxUnavailable = replicas <= 1 ? 1 : Math.floor((replicas - 1) / 2);
    await this.change(BUDGETS, this.named(this.name), { spec: { maxUnavailable } });
  }

  /** Puts a pod's join token into the Secret that the pods mount, or with null takes it out. An empty Secret is deleted. */
  async setJoinToken(pod: string, token: string | null): Promise<void> {
    const name = this.secretOf("join") ?? "";
    if (token === null && (await this.secret(name)) === undefined) return;
    const { data: left = {}, metadata } = await this.putSecret(name, { [pod]: token });
    if (Object.keys(left).length === 0) await this.api.delete(SECRETS, { ...this.named(name), uid: metadata.uid });
  }

  /** Patches an object of Helm's. The fields are left without an owner, or Helm's next server-side apply would conflict. */
  async change(resource: Resource, target: ObjectName, patch: object): Promise<void> {
    let object: KubeObject | undefined = await this.api.patch(resource, target, patch, MANAGER);
    while (object !== undefined) {
      const { managedFields: all = [], resourceVersion } = object.metadata;
      const managedFields = all.filter(({ manager }) => manager !== MANAGER);
      if (managedFields.length === all.length || managedFields.length === 0) return;
      const disowning = { metadata: { managedFields, resourceVersion } };
      if ((await this.api.patch(resource, target, disowning).catch(ignoring(409))) !== undefined) return;
      object = await this.api.get(resource, target);
    }
  }

  /** Changes an annotation of a pod. Its kubelet then refreshes the mounted Secrets at once, and not within a minute. */
  async nudge(pod: ObjectName): Promise<void> {
    const [key, nowMs] = [`${pod.namespace}/${pod.name}`, this.parts.clock.wallMs()];
    if (nowMs - (this.#nudgedMs.get(key) ?? 0) < NUDGE_MS) return;
    this.#nudgedMs.set(key, nowMs);
    const annotations = { "strongroom.io/refreshed": new Date(nowMs).toISOString() };
    // Without it the wait is only longer.
    await this.api.patch(PODS, pod, { metadata: { annotations } }).catch(() => {});
  }

  /** Opens a port on loopback that leads to the API of a pod. The caller closes it. */
  tunnel(pod: string): Promise<Tunnel> {
    return forwardPort(this.parts.access, this.named(pod), API_PORT);
  }

  /** Polls `pending` until it returns no reason to wait. An API server that is away or busy counts as such a reason. */
  async until(pending: () => Promise<string | undefined>, pollMs: number = POLL_MS): Promise<void> {
    const { clock, timers, timeoutMs, onWait } = this.parts;
    const startMs = clock.monotonicMs();
    let [reported, reportedMs] = ["", startMs];
    for (;;) {
      const reason = await pending().catch((error: unknown) => {
        if (!(error instanceof NetworkError || statusOf(error) === 429 || (statusOf(error) ?? 0) >= 500)) throw error;
        return `the API server: ${asError(error).message}`;
      });
      if (reason === undefined) return;
      const nowMs = clock.monotonicMs();
      if (nowMs - startMs > timeoutMs)
        throw new SetupError(`Timed out waiting for ${reason}\nRemove the cause, and run the command again.`);
      if (reason !== reported && nowMs - reportedMs > QUIET_MS) {
        [reported, reportedMs] = [reason, nowMs];
        onWait(reason);
      }
      await sleep(timers, pollMs);
    }
  }
}

/** Returns texts as the data of a Secret, or of its patch. */
export function encoded(texts: Texts): Texts {
  return Object.fromEntries(
    Object.entries(texts).map(([key, text]) => [key, text && Buffer.from(text).toString("base64")]),
  );
}
