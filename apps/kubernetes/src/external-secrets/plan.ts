/** Checks an ExternalSecret, and lists what it asks for. */
import { isRecord } from "@strongroom/cloud/kubernetes";
import { parseDurationMs } from "@strongroom/runtime";
import { SetupError } from "../cluster/errors.ts";
import { conform } from "../cluster/schema.ts";
import { EXTERNAL_SECRETS } from "./definitions.ts";
import type { Custom, ExternalSecretSpec, Find, Remote, Rewrite, SourceReference } from "./specs.ts";
import { partOf } from "./template.ts";
import { parseWorkloads, RESTART_ANNOTATION, type Workload } from "./workloads.ts";

/** One item of `data` or `dataFrom`. */
export type Entry = {
  /** Its place in the object, for messages. */
  readonly field: string;
  readonly source: SourceReference;
  readonly rewrite: readonly Rewrite[];
} & (
  | { readonly kind: "key"; readonly secretKey: string; readonly remote: Remote }
  | { readonly kind: "extract"; readonly remote: Remote }
  | { readonly kind: "find"; readonly find: Find }
  | { readonly kind: "generate" }
);

export interface Plan {
  readonly target: ExternalSecretSpec["target"] & { readonly name: string };
  /** A later entry overwrites the keys of an earlier one. */
  readonly entries: readonly Entry[];
  /** When the values are fetched again: at each change of them, at each change of the object, or never. */
  readonly refresh: "always" | "onChange" | "never";
  readonly intervalMs: number;
  readonly workloads: readonly Workload[];
}

/** Changing this annotation fetches or logs in anew. The name is that of external-secrets. */
export const FORCE_ANNOTATION = "force-sync";
export const OWN_PREFIX = "strongroom.io/";
export const MAX_ENTRIES = 1000;
const MIN_INTERVAL_MS = 1000;
/** Timers hold 32 bits. */
export const MAX_INTERVAL_MS: number = 2 ** 31 - 1;
/** Kubernetes would fill a Secret of these types with a credential of its own, or accept it as one. */
const FORBIDDEN_TYPES = ["kubernetes.io/service-account-token", "bootstrap.kubernetes.io/token"];

/** Throws `SetupError`. */
export function planOf({ metadata, spec: given = {} }: Custom): Plan {
  const spec = conform<ExternalSecretSpec>(EXTERNAL_SECRETS.spec, given, "spec");
  const { annotations = {} } = metadata;
  const unknown = Object.keys(annotations).find((name) => name.startsWith(OWN_PREFIX) && name !== RESTART_ANNOTATION);
  if (unknown !== undefined) throw new SetupError(`the annotation ${unknown} is not supported`);
  const intervalMs = parseDurationMs(spec.refreshInterval);
  if (intervalMs === undefined) throw new SetupError("spec.refreshInterval must be a duration, such as 1h");
  checkTarget(spec.target);
  const { refreshPolicy: policy = "Periodic", target } = spec;
  const isOnce = target.immutable === true || policy === "CreatedOnce" || (policy === "Periodic" && intervalMs <= 0);
  return {
    target: { ...spec.target, name: spec.target.name || metadata.name },
    entries: entriesOf(spec),
    refresh: isOnce ? "never" : policy === "OnChange" ? "onChange" : "always",
    intervalMs: Math.max(intervalMs, MIN_INTERVAL_MS),
    workloads: parseWorkloads(annotations[RESTART_ANNOTATION] ?? ""),
  };
}

/** Lists the stores and generators that an ExternalSecret names, even if it is invalid. */
export function referencesOf({ spec }: Custom): SourceReference[] {
  const { secretStoreRef, data, dataFrom } = isRecord(spec) ? spec : {};
  const choicesOf = (entries: unknown) =>
    [entries]
      .flat()
      .map((entry) => isRecord(entry) && entry["sourceRef"])
      .filter(isRecord);
  const named = [
    ...choicesOf(data).map((choice) => choice["storeRef"]),
    ...choicesOf(dataFrom).flatMap((choice) => [choice["storeRef"], choice["generatorRef"]]),
  ];
  return [secretStoreRef, ...named].filter(isRecord).filter(({ name }) => typeof name === "string" && name !== "");
}

function checkTarget({ creationPolicy, deletionPolicy, template }: ExternalSecretSpec["target"]): void {
  if (deletionPolicy === "Delete" && creationPolicy !== "Owner" && creationPolicy !== "Orphan") {
    throw new SetupError("spec.target.deletionPolicy Delete needs the creationPolicy Owner");
  }
  if (deletionPolicy === "Merge" && creationPolicy === "None") {
    throw new SetupError("spec.target.deletionPolicy Merge needs a creationPolicy other than None");
  }
  for (const [i, { target }] of (template?.templateFrom ?? []).entries()) partOf(target, i);
  if (FORBIDDEN_TYPES.includes(template?.type ?? "")) {
    throw new SetupError(`spec.target.template.type ${template?.type} is not allowed`);
  }
}

function entriesOf({ secretStoreRef, data = [], dataFrom = [] }: ExternalSecretSpec): Entry[] {
  const count = data.length + dataFrom.length;
  if (count === 0 || count > MAX_ENTRIES) {
    throw new SetupError(`spec.data and spec.dataFrom must have 1 to ${MAX_ENTRIES} entries together`);
  }
  const storeOf = (field: string, chosen: SourceReference | undefined): SourceReference => {
    const store = chosen?.name ? chosen : secretStoreRef;
    if (!store?.name) throw new SetupError(`${field} has no store: set spec.secretStoreRef.name`);
    return store;
  };
  const sets = dataFrom.map(({ extract, find, rewrite = [], sourceRef: { storeRef, generatorRef } = {} }, i): Entry => {
    const field = `spec.dataFrom[${i}]`;
    if ([extract, find, generatorRef].filter((one) => one !== undefined).length === 1) {
      if (extract) return { kind: "extract", field, source: storeOf(field, storeRef), rewrite, remote: extract };
      if (find) return { kind: "find", field, source: storeOf(field, storeRef), rewrite, find };
      if (generatorRef) return { kind: "generate", field, source: generatorRef, rewrite };
    }
    throw new SetupError(`${field} must have exactly one of extract, find and sourceRef.generatorRef`);
  });
  const keys = data.map(({ secretKey, remoteRef: remote, sourceRef }, i): Entry => {
    const field = `spec.data[${i}]`;
    return { kind: "key", field, source: storeOf(field, sourceRef?.storeRef), rewrite: [], secretKey, remote };
  });
  return [...sets, ...keys];
}
