/** Brings the Secret of one ExternalSecret in line with the fetched values, by its policies. */
import { isDeepStrictEqual } from "node:util";
import { bytesOf, textOf, toJson } from "@strongroom/template";
import { type KubeSecret, SECRETS, type TextMap } from "../cluster/objects.ts";
import type { WantedSecret, WriteResult } from "../cluster/owned-secrets.ts";
import type { Term } from "../cluster/reconciler.ts";
import { collect } from "./collect.ts";
import type { SyncMetrics } from "./external-secrets-metrics.ts";
import type { Snapshot } from "./feeds.ts";
import { isLeftBehind, wasWrittenFor } from "./left-behind.ts";
import { newBudget } from "./limits.ts";
import { OWN_PREFIX, type Plan } from "./plan.ts";
import { formatReceipt, type Receipt, readWritten, receiptAnnotation, sorted } from "./receipt.ts";
import { References } from "./references.ts";
import type { SavedState } from "./saved-state.ts";
import type { Custom } from "./specs.ts";
import { type Content, piecesOf, type Renderer } from "./template.ts";
import type { Values } from "./values.ts";
import { restartWorkload } from "./workloads.ts";

export interface TargetParts {
  readonly term: Term;
  readonly state: SavedState;
  readonly metrics: SyncMetrics;
  readonly renderer: Renderer;
  /** Says whether a writer of Secrets, given as `KIND/NAME`, exists in a namespace. */
  readonly exists: (namespace: string | undefined, writer: string) => boolean;
}

/** The reasons are those of external-secrets. */
export interface Outcome {
  readonly reason: "SecretSynced" | "SecretDeleted" | "SecretMissing";
  readonly message: string;
  readonly hasChanged: boolean;
}

interface Written {
  readonly content: Content;
  readonly receipt: Receipt;
}

const MODES = { Owner: "owned", Orphan: "orphan", Merge: "merged", CreateOrMerge: "merged", None: "merged" } as const;
const LAST_APPLIED = "kubectl.kubernetes.io/last-applied-configuration";
const SYNCED = { reason: "SecretSynced", message: "the Secret is current" } as const;

export class Target {
  readonly #parts: TargetParts;
  readonly #owner: Custom;
  readonly #plan: Plan;
  readonly #secret: KubeSecret | undefined;
  readonly #written: Written | undefined;

  constructor(parts: TargetParts, owner: Custom, plan: Plan) {
    this.#parts = parts;
    this.#owner = owner;
    this.#plan = plan;
    this.#secret = parts.term.secrets.of(owner).find(({ metadata }) => metadata.name === plan.target.name);
    this.#written = this.#secret && readWritten(owner, this.#secret);
  }

  /** Returns the receipt if the Secret still has what was last written. */
  async intactReceipt(): Promise<Receipt | undefined> {
    const written = this.#written;
    const isIntact = written !== undefined && written.receipt.output === (await this.#outputDigest(written.content));
    return isIntact ? written.receipt : undefined;
  }

  /** Takes on a Secret with the values that external-secrets has written for this object. Returns false if there is none. */
  async inherit(): Promise<boolean> {
    if (this.#written !== undefined || !this.#owner.status?.["syncedResourceVersion"]) return false;
    const found = await this.#read();
    if (found === undefined || !isLeftBehind(found)) return false;
    // In a Secret that others share, the keys of this object are unknown.
    if (MODES[this.#plan.target.creationPolicy] === "merged") return true;
    const data = new Map(
      Object.entries(found.data ?? {}).map(([key, text]) => [key, textOf(Buffer.from(text, "base64"))]),
    );
    const content: Content = { data, labels: new Map(), annotations: new Map() };
    const receipt = { inputs: "", output: await this.#outputDigest(content), credentials: "", restart: "" };
    await this.#write({ content, receipt });
    return true;
  }

  async credentialsDigest({ fetched }: Snapshot): Promise<string> {
    const expiring = [...fetched.values()].filter(({ expires }) => expires === true);
    const values = expiring.map(({ members }) => new Map(members));
    return values.length === 0 ? "" : this.#parts.state.digest(toJson(values, newBudget()));
  }

  /** Leaves the content as it is, and finishes a restart that a crash has interrupted. */
  async keep(): Promise<Outcome> {
    if (this.#written !== undefined) await this.#restart(this.#written);
    return { ...SYNCED, hasChanged: false };
  }

  /** Throws `SetupError`, and the errors of the API server. */
  async update(snapshot: Snapshot): Promise<Outcome> {
    const { term } = this.#parts;
    const { creationPolicy, deletionPolicy } = this.#plan.target;
    const values = collect(this.#plan, snapshot.fetched, term);
    if (creationPolicy === "None") return { ...SYNCED, message: "the creationPolicy is None", hasChanged: false };
    if (values.size === 0 && deletionPolicy === "Retain") {
      return {
        ...SYNCED,
        message: "there are no values, and the deletionPolicy retains the Secret",
        hasChanged: false,
      };
    }
    if (values.size === 0 && deletionPolicy === "Delete") {
      const hasChanged = this.#secret !== undefined && (await this.#delete(this.#secret));
      return { reason: "SecretDeleted", message: "there are no values, and the deletionPolicy is Delete", hasChanged };
    }
    const next = await this.#next(values, await this.credentialsDigest(snapshot));
    const outcome = await this.#write(next);
    if (outcome === "missing") {
      return {
        reason: "SecretMissing",
        message: "the creationPolicy Merge needs an existing Secret",
        hasChanged: false,
      };
    }
    await this.#deleteRenamed();
    await this.#restart(next);
    return { ...SYNCED, hasChanged: outcome !== "unchanged" };
  }

  async #next(values: Values, credentials: string): Promise<Written> {
    const { term, state, renderer } = this.#parts;
    const { template } = this.#plan.target;
    const { namespace = "", labels, annotations } = this.#owner.metadata;
    const pieces = template === undefined ? [] : await piecesOf(template, new References(term.api, namespace));
    const copied = { labels: mapOf(labels), annotations: mapOf(annotations) };
    const shape = template ?? [sorted(copied.labels), sorted(copied.annotations)];
    const inputs = await state.digest([sorted(values), shape, pieces]);
    const old = this.#written;
    const intact = await this.intactReceipt();
    if (old !== undefined && intact?.inputs === inputs && intact.credentials === credentials) return old;

    const content = template
      ? renderer.render(inputs, { template, pieces }, values, term)
      : { data: values, ...copied };
    const output = await this.#outputDigest(content);
    // A value that no template uses has changed.
    if (old !== undefined && intact?.output === output && intact.credentials === credentials) return old;
    // The first Secret restarts nothing, since its pods wait for it. One that was deleted may have had other values.
    const hasChanged =
      old === undefined
        ? await this.#replacesOtherData(content)
        : !isDeepStrictEqual(sorted(old.content.data), sorted(content.data));
    const now = hasChanged && this.#plan.workloads.length > 0 ? new Date(term.clock.wallMs()).toISOString() : undefined;
    return { content, receipt: { inputs, output, credentials, restart: now ?? old?.receipt.restart ?? "" } };
  }

  /** Says whether pods may be running with other values although the Secret is not among ours. */
  async #replacesOtherData({ data }: Content): Promise<boolean> {
    if (this.#plan.workloads.length === 0) return false;
    const { name } = this.#plan.target;
    const found = await this.#read();
    if (found === undefined) return isDeepStrictEqual(this.#owner.status?.["binding"], { name });
    return [...data].some(([key, value]) => found.data?.[key] !== bytesOf(value).toString("base64"));
  }

  #read(): Promise<KubeSecret | undefined> {
    const { namespace } = this.#owner.metadata;
    return this.#parts.term.api.get<KubeSecret>(SECRETS, { namespace, name: this.#plan.target.name });
  }

  async #write({ content, receipt }: Written): Promise<WriteResult["outcome"]> {
    const { term, metrics, exists } = this.#parts;
    const { name, creationPolicy, immutable, template } = this.#plan.target;
    const owner = this.#owner;
    const wanted: WantedSecret = {
      name,
      mode: MODES[creationPolicy],
      type: template?.type || undefined,
      immutable,
      finalizers: template?.metadata?.finalizers,
      data: new Map([...content.data].map(([key, value]) => [key, bytesOf(value)])),
      labels: Object.fromEntries(content.labels),
      annotations: { ...Object.fromEntries(content.annotations), [receiptAnnotation(owner)]: formatReceipt(receipt) },
      exists: (writer) => exists(owner.metadata.namespace, writer),
      adopts: (secret) => isLeftBehind(secret) && wasWrittenFor(owner, secret),
    };
    let { outcome } = await term.secrets.write(owner, wanted);
    if (outcome === "missing" && creationPolicy === "CreateOrMerge") {
      ({ outcome } = await term.secrets.write(owner, { ...wanted, mode: "orphan" }));
    }
    if (outcome === "created" || outcome === "updated") metrics.writes.add();
    return outcome;
  }

  async #restart({ content, receipt }: Written): Promise<void> {
    if (receipt.restart === "") return;
    const { term, metrics } = this.#parts;
    const owner = this.#owner;
    for (const workload of this.#plan.workloads) {
      const title = `${workload.resource.kind}/${workload.name}`;
      if (await restartWorkload(term.api, workload, { namespace: owner.metadata.namespace, time: receipt.restart })) {
        metrics.restarts.add();
        term.events.record(owner, { type: "Normal", reason: "Restarted", message: `${title} was restarted` });
      } else {
        term.events.record(owner, { type: "Warning", reason: "RestartFailed", message: `${title} does not exist` });
      }
    }
    await this.#write({ content, receipt: { ...receipt, restart: "" } });
  }

  /** Deletes the Secrets that this object owned under an earlier name. */
  async #deleteRenamed(): Promise<void> {
    const { uid } = this.#owner.metadata;
    for (const secret of this.#parts.term.secrets.of(this.#owner)) {
      const { name, ownerReferences = [] } = secret.metadata;
      if (name !== this.#plan.target.name && ownerReferences.some((one) => one.uid === uid)) await this.#delete(secret);
    }
  }

  async #delete(secret: KubeSecret): Promise<boolean> {
    const isDeleted =
      !secret.metadata.deletionTimestamp && (await this.#parts.term.secrets.delete(this.#owner, secret));
    if (isDeleted) this.#parts.metrics.writes.add();
    return isDeleted;
  }

  #outputDigest({ data, labels, annotations }: Content): Promise<string> {
    return this.#parts.state.digest([data, labels, annotations].map(sorted));
  }
}

/** Returns the labels or annotations that a Secret without a template gets from its ExternalSecret. */
function mapOf(map: TextMap = {}): Values {
  return new Map(Object.entries(map).filter(([key]) => key !== LAST_APPLIED && !key.startsWith(OWN_PREFIX)));
}
