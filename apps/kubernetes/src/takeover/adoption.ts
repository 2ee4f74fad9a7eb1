/** The data in KV and the ExternalSecret that together give the bytes of an existing Secret. */
import { isUtf8 } from "node:buffer";
import type { KubeSecret, TextMap } from "../cluster/objects.ts";
import { MAX_ENTRIES, OWN_PREFIX } from "../external-secrets/plan.ts";

export interface Placement {
  readonly apiVersion: string;
  readonly store: { readonly kind: string; readonly name: string };
  /** The key by which that store finds the secret. */
  readonly key: string;
  /** Both write into a Secret without owning it, so it needs no annotation, and outlives the ExternalSecret. */
  readonly policy: "CreateOrMerge" | "Merge";
}

export interface Adoption {
  readonly data: TextMap;
  readonly externalSecret: object;
}

/**
 * Text is stored as it is. Other bytes are stored in base64, and an entry of `data` decodes them. The Secret's
 * annotations are not copied, because tools keep the applied manifest there, with its values.
 */
export function adoptionOf(secret: KubeSecret, { apiVersion, store, key, policy }: Placement): Adoption {
  const { metadata, type = "Opaque", immutable } = secret;
  const { name, namespace } = metadata;
  const values = Object.entries(secret.data ?? {}).map(([property, text]) => {
    const bytes = Buffer.from(text ?? "", "base64");
    return { property, bytes, isText: isUtf8(bytes) };
  });
  const binary = values.filter(({ isText }) => !isText);
  const encodesAll = binary.length >= MAX_ENTRIES;
  const decoded = { decodingStrategy: "Base64" };
  const entries = binary.map(({ property }) => ({ secretKey: property, remoteRef: { key, property, ...decoded } }));
  const labels = Object.entries(metadata.labels ?? {}).filter(([label]) => !label.startsWith(OWN_PREFIX));
  const template = { type, ...(labels.length > 0 && { metadata: { labels: Object.fromEntries(labels) } }) };
  return {
    data: Object.fromEntries(
      values.map(({ property, bytes, isText }) => [
        property,
        bytes.toString(isText && !encodesAll ? "utf8" : "base64"),
      ]),
    ),
    externalSecret: {
      apiVersion,
      kind: "ExternalSecret",
      metadata: { name, namespace },
      spec: {
        secretStoreRef: store,
        target: { creationPolicy: policy, ...(immutable === true && { immutable }), template },
        dataFrom: [{ extract: { key, ...(encodesAll && decoded) } }],
        ...(entries.length > 0 && !encodesAll && { data: entries }),
      },
    },
  };
}
