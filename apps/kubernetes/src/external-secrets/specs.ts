/** The specs of `definitions.ts` as types, after their defaults have been added. */
import type { JsonObject } from "@strongroom/delivery";
import type { WithStatus } from "../cluster/conditions.ts";
import type { TextMap } from "../cluster/objects.ts";

/** An object as the API server has it. Its spec has not been checked. */
export interface Custom extends WithStatus {
  readonly spec?: unknown;
}

export interface KeyReference {
  readonly name: string;
  readonly namespace?: string;
  readonly key?: string;
}

export interface AccountReference {
  readonly name: string;
  readonly namespace?: string;
  readonly audiences?: readonly string[];
}

export interface PasswordLogin {
  readonly path: string;
  readonly username: string;
  readonly secretRef: KeyReference;
}

export interface Auth {
  readonly namespace?: string;
  readonly tokenSecretRef?: KeyReference;
  readonly appRole?: {
    readonly path: string;
    readonly roleId?: string;
    readonly roleRef?: KeyReference;
    readonly secretRef: KeyReference;
  };
  readonly kubernetes?: {
    readonly mountPath: string;
    readonly role: string;
    readonly serviceAccountRef?: AccountReference;
    readonly secretRef?: KeyReference;
  };
  readonly ldap?: PasswordLogin;
  readonly userPass?: PasswordLogin;
  readonly cert?: {
    readonly path: string;
    readonly vaultRole?: string;
    readonly clientCert: KeyReference;
    readonly secretRef: KeyReference;
  };
  readonly gcp?: {
    readonly path: string;
    readonly role: string;
    readonly secretRef?: { readonly secretAccessKeySecretRef: KeyReference };
  };
  readonly azure?: {
    readonly path: string;
    readonly role: string;
    readonly tenantId: string;
    readonly clientId: string;
    readonly serviceAccountRef: AccountReference;
    readonly resource?: string;
    readonly subscriptionId?: string;
    readonly resourceGroupName?: string;
  };
  readonly jwt?: {
    readonly path: string;
    readonly role?: string;
    readonly secretRef?: KeyReference;
    readonly kubernetesServiceAccountToken?: {
      readonly serviceAccountRef: AccountReference;
      readonly audiences?: readonly string[];
      readonly expirationSeconds?: number;
    };
  };
}

export interface Provider {
  readonly server: string;
  readonly path?: string;
  readonly version: "v1" | "v2";
  readonly namespace?: string;
  readonly caBundle?: string;
  readonly caProvider?: KeyReference & { readonly type: "Secret" | "ConfigMap" };
  readonly tls?: { readonly certSecretRef?: KeyReference; readonly keySecretRef?: KeyReference };
  readonly headers?: TextMap;
  readonly auth?: Auth;
  /** True for the provider `openBao`. Its keys never repeat the mount, and its `find` searches one folder. */
  readonly isOpenBao?: true;
}

export interface OpenBaoProvider extends Omit<Provider, "auth"> {
  readonly auth?: Omit<Auth, "kubernetes"> & {
    readonly kubernetes?: Omit<Required<Auth>["kubernetes"], "mountPath"> & { readonly path: string };
  };
}

export interface StoreSpec {
  readonly provider: { readonly vault?: Provider; readonly openBao?: OpenBaoProvider };
  readonly refreshInterval?: number | string;
  readonly conditions?: readonly {
    readonly namespaces?: readonly string[];
    readonly namespaceRegexes?: readonly string[];
    readonly namespaceSelector?: object;
  }[];
}

export interface GeneratorSpec {
  readonly provider: Provider;
  readonly path: string;
  readonly method?: string;
  readonly parameters?: JsonObject;
  readonly getParameters?: Readonly<Record<string, readonly string[]>>;
  readonly resultType: "Data" | "Auth" | "Raw";
  readonly allowEmptyResponse?: boolean;
}

export type Decoding = "None" | "Auto" | "Base64" | "Base64URL";

export interface Strategies {
  readonly conversionStrategy: "Default" | "Unicode";
  readonly decodingStrategy: Decoding;
  readonly nullBytePolicy?: "Ignore" | "Fail";
}

export interface Remote extends Strategies {
  readonly key: string;
  readonly property?: string;
  readonly version?: string;
  readonly metadataPolicy: "None" | "Fetch";
}

export interface Find extends Strategies {
  readonly path?: string;
  readonly name?: { readonly regexp?: string };
  readonly tags?: TextMap;
}

export interface Merge {
  readonly strategy: "Extract" | "JSON";
  readonly into?: string;
  readonly priority?: readonly string[];
  readonly priorityPolicy: "Strict" | "IgnoreNotFound";
  readonly conflictPolicy: "Error" | "Ignore";
}

export interface Rewrite {
  readonly regexp?: { readonly source: string; readonly target: string };
  readonly transform?: { readonly template: string };
  readonly merge?: Merge;
}

/** Names a store, or a generator. */
export interface SourceReference {
  readonly kind?: string;
  readonly name?: string;
}

interface SourceChoice {
  readonly storeRef?: SourceReference;
  readonly generatorRef?: SourceReference;
}

interface TemplateSource {
  readonly name: string;
  readonly items: readonly { readonly key: string; readonly templateAs: "Values" | "KeysAndValues" }[];
}

export interface TemplateSpec {
  readonly type?: string;
  readonly mergePolicy: "Replace" | "Merge";
  readonly metadata?: { readonly labels?: TextMap; readonly annotations?: TextMap; readonly finalizers?: string[] };
  readonly data?: TextMap;
  readonly templateFrom?: readonly {
    readonly configMap?: TemplateSource;
    readonly secret?: TemplateSource;
    readonly literal?: string;
    readonly target: string;
    readonly valuesDecodingStrategy: Decoding;
  }[];
}

export interface ExternalSecretSpec {
  readonly secretStoreRef?: SourceReference;
  readonly refreshPolicy?: "Periodic" | "OnChange" | "CreatedOnce";
  readonly refreshInterval: string;
  readonly target: {
    readonly name?: string;
    readonly creationPolicy: "Owner" | "Orphan" | "Merge" | "CreateOrMerge" | "None";
    readonly deletionPolicy: "Retain" | "Delete" | "Merge";
    readonly immutable?: boolean;
    readonly template?: TemplateSpec;
  };
  readonly data?: readonly {
    readonly secretKey: string;
    readonly remoteRef: Remote;
    readonly sourceRef?: SourceChoice;
  }[];
  readonly dataFrom?: readonly {
    readonly extract?: Remote;
    readonly find?: Find;
    readonly rewrite?: readonly Rewrite[];
    readonly sourceRef?: SourceChoice;
  }[];
}
