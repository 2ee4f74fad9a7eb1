/** The kind SealedSecret, and the scope that its values are sealed for. */
import { isRecord } from "@strongroom/cloud/kubernetes";
import { SetupError } from "../cluster/errors.ts";
import { type Metadata, memberOf, type Resource, resourceOf, type TextMap } from "../cluster/objects.ts";
import { ANY_OBJECT, BOOLEAN, conform, type Definition, list, object, TEXT, TEXT_MAP } from "../cluster/schema.ts";

export interface Spec {
  readonly encryptedData?: TextMap;
  readonly template?: {
    readonly metadata?: Pick<Metadata, "labels" | "annotations" | "finalizers">;
    readonly type?: string;
    readonly immutable?: boolean;
    /** Templates by key. Null leaves the key out of the Secret. */
    readonly data?: Readonly<Record<string, string | null>>;
  };
}

export interface Scope {
  /** The OAEP label. */
  readonly label: string;
  /** Says in words which scope this is. */
  readonly description: string;
}

export const SEALED_SECRETS: Resource = resourceOf("bitnami.com/v1alpha1", "SealedSecret");

const METADATA = { labels: TEXT_MAP, annotations: TEXT_MAP, finalizers: list(TEXT) };

const SPEC = object({
  encryptedData: TEXT_MAP,
  template: object({
    metadata: { ...object(METADATA), nullable: true },
    type: TEXT,
    immutable: BOOLEAN,
    // The API server would drop a null from a map of strings.
    data: { ...ANY_OBJECT, nullable: true },
  }),
});

export const SEALED_SECRET_DEFINITION: Definition = {
  resource: SEALED_SECRETS,
  scope: "Namespaced",
  description: "A Secret whose values kubeseal has encrypted for a key in Strongroom.",
  spec: SPEC,
  columns: {
    Status: '.status.conditions[?(@.type=="Synced")].message',
    Synced: '.status.conditions[?(@.type=="Synced")].status',
  },
};

/** Throws `SetupError`, which names each field that is unknown or invalid. */
export function specOf({ spec }: { readonly spec?: unknown }): Spec {
  if (isRecord(spec) && (spec["data"] ?? undefined) !== undefined) {
    throw new SetupError("spec.data is not supported: seal the Secret again, which writes spec.encryptedData");
  }
  const checked = conform<Spec>(SPEC, withoutCopiedMetadata(spec ?? {}), "spec");
  for (const [key, text] of Object.entries(checked.template?.data ?? {})) {
    if (text !== null && typeof text !== "string") throw new SetupError(`spec.template.data.${key} must be a string`);
  }
  return checked;
}

/** kubeseal copies the metadata of the Secret that it seals, such as `creationTimestamp: null`. Most of it has no effect. */
function withoutCopiedMetadata(spec: unknown): unknown {
  if (!isRecord(spec) || !isRecord(spec["template"]) || !isRecord(spec["template"]["metadata"])) return spec;
  const used = Object.entries(spec["template"]["metadata"]).filter(([name]) => Object.hasOwn(METADATA, name));
  return { ...spec, template: { ...spec["template"], metadata: Object.fromEntries(used) } };
}

/** True if an annotation of Sealed Secrets, such as `managed`, is set. */
export function hasFlag(metadata: Pick<Metadata, "annotations"> | undefined, flag: string): boolean {
  return memberOf(metadata?.annotations, `sealedsecrets.bitnami.com/${flag}`) === "true";
}

/** The scope follows from the SealedSecret's own metadata, never from its template. */
export function scopeOf(metadata: Partial<Pick<Metadata, "name" | "namespace" | "annotations">>): Scope {
  const { name = "", namespace = "" } = metadata;
  if (hasFlag(metadata, "cluster-wide")) return { label: "", description: "the cluster-wide scope" };
  if (hasFlag(metadata, "namespace-wide")) {
    return { label: namespace, description: `the namespace-wide scope (namespace "${namespace}")` };
  }
  return { label: `${namespace}/${name}`, description: `the strict scope (namespace "${namespace}", name "${name}")` };
}
