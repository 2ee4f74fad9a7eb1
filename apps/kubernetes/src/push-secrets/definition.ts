/** The kind PushSecret, and its spec as a type after the defaults have been added. */
import { resourceOf, type TextMap } from "../cluster/objects.ts";
import { choice, type Definition, list, object, TEXT, TEXT_MAP } from "../cluster/schema.ts";
import { LABEL_SELECTOR, TEMPLATE } from "../external-secrets/definitions.ts";
import type { SourceReference, TemplateSpec } from "../external-secrets/specs.ts";

export interface PushItem {
  readonly match: {
    readonly secretKey?: string;
    readonly remoteRef: { readonly remoteKey: string; readonly property?: string };
  };
  readonly conversionStrategy?: "None" | "ReverseUnicode";
  readonly metadata?: {
    readonly spec?: { readonly customMetadata?: TextMap; readonly mergePolicy?: "Merge" | "Replace" };
  };
}

export interface StoreChoice extends SourceReference {
  readonly labelSelector?: object;
}

export interface PushSpec {
  readonly secretStoreRefs: readonly StoreChoice[];
  readonly selector: { readonly secret: { readonly name: string } };
  readonly data?: readonly PushItem[];
  readonly template?: TemplateSpec;
  readonly refreshInterval: string;
  readonly updatePolicy: "Replace" | "IfNotExists";
  readonly deletionPolicy: "None" | "Delete";
}

const ITEM = object(
  {
    match: object(
      { secretKey: TEXT, remoteRef: object({ remoteKey: TEXT, property: TEXT }, "remoteKey") },
      "remoteRef",
    ),
    conversionStrategy: choice("None", "ReverseUnicode"),
    metadata: object({
      apiVersion: TEXT,
      kind: TEXT,
      spec: object({ customMetadata: TEXT_MAP, mergePolicy: choice("Merge", "Replace") }),
    }),
  },
  "match",
);

export const PUSH_SECRETS: Definition = {
  resource: resourceOf("external-secrets.io/v1alpha1", "PushSecret"),
  scope: "Namespaced",
  shortNames: ["ps"],
  description: "Copies a Secret into Strongroom. The store must consent with the annotation strongroom.io/push-paths.",
  spec: object(
    {
      secretStoreRefs: list(
        object({ kind: choice("SecretStore", "ClusterSecretStore"), name: TEXT, labelSelector: LABEL_SELECTOR }),
      ),
      selector: object({ secret: object({ name: TEXT }) }),
      data: list(ITEM),
      template: TEMPLATE,
      refreshInterval: { ...TEXT, default: "1h", description: "The time between comparisons with Strongroom." },
      updatePolicy: choice("Replace", "IfNotExists"),
      deletionPolicy: choice("None", "Delete"),
    },
    "secretStoreRefs",
    "selector",
  ),
  columns: { Status: '.status.conditions[?(@.type=="Ready")].reason' },
};
