/** The kinds of external-secrets that the controller serves, with the fields that it supports. */
import { resourceOf } from "../cluster/objects.ts";
import {
  ANY_OBJECT,
  BOOLEAN,
  choice,
  type Definition,
  INTEGER,
  INTEGER_OR_TEXT,
  list,
  object,
  type Schema,
  TEXT,
  TEXT_MAP,
} from "../cluster/schema.ts";

const text = (fallback: string): Schema => ({ ...TEXT, default: fallback });
const described = (description: string, schema: Schema): Schema => ({ ...schema, description });

const SECRET_KEY = object({ name: TEXT, namespace: TEXT, key: TEXT }, "name");
const ACCOUNT = object({ name: TEXT, namespace: TEXT, audiences: list(TEXT) }, "name");

const password = (path: string): Schema =>
  object({ path: text(path), username: TEXT, secretRef: SECRET_KEY }, "username", "secretRef");

const LOGINS = {
  namespace: described("The namespace of the login, if it is not that of the secrets.", TEXT),
  tokenSecretRef: SECRET_KEY,
  appRole: object({ path: text("approle"), roleId: TEXT, roleRef: SECRET_KEY, secretRef: SECRET_KEY }, "secretRef"),
  userPass: password("userpass"),
  jwt: object({
    path: text("jwt"),
    role: TEXT,
    secretRef: SECRET_KEY,
    kubernetesServiceAccountToken: object(
      { serviceAccountRef: ACCOUNT, audiences: list(TEXT), expirationSeconds: INTEGER },
      "serviceAccountRef",
    ),
  }),
};
const ACCOUNT_LOGIN = { role: TEXT, serviceAccountRef: ACCOUNT, secretRef: SECRET_KEY };

const SERVER = {
  server: described("The address of Strongroom, such as https://strongroom.strongroom.svc:8200.", TEXT),
  version: described("The version of the KV engine.", choice("v2", "v1")),
  namespace: described("A namespace of Strongroom.", TEXT),
  caBundle: described("The server's authorities: PEM, in base64.", TEXT),
  caProvider: object(
    { type: { ...TEXT, enum: ["Secret", "ConfigMap"] }, name: TEXT, namespace: TEXT, key: TEXT },
    "type",
    "name",
  ),
  headers: TEXT_MAP,
};

const OPEN_BAO = object(
  {
    ...SERVER,
    path: described("The mount of the KV engine, by default kv.", TEXT),
    auth: described(
      "The way to log in.",
      object({ ...LOGINS, kubernetes: object({ path: text("kubernetes"), ...ACCOUNT_LOGIN }, "role") }),
    ),
  },
  "server",
);

const VAULT = object(
  {
    ...SERVER,
    path: described("The mount of the KV engine. Without it, each key begins with its mount.", TEXT),
    tls: described("A client certificate.", object({ certSecretRef: SECRET_KEY, keySecretRef: SECRET_KEY })),
    readYourWrites: described("Always holds, because reads are linearizable.", BOOLEAN),
    forwardInconsistent: described("Always holds, because reads are linearizable.", BOOLEAN),
    checkAndSet: described("Always holds: a PushSecret writes with check-and-set.", object({ required: BOOLEAN })),
    auth: described(
      "The way to log in.",
      object({
        ...LOGINS,
        kubernetes: object({ mountPath: text("kubernetes"), ...ACCOUNT_LOGIN }, "role"),
        ldap: password("ldap"),
        gcp: object(
          {
            path: text("gcp"),
            role: TEXT,
            projectID: TEXT,
            secretRef: object({ secretAccessKeySecretRef: SECRET_KEY }, "secretAccessKeySecretRef"),
          },
          "role",
        ),
        azure: object(
          {
            path: text("azure"),
            role: TEXT,
            tenantId: TEXT,
            clientId: TEXT,
            serviceAccountRef: ACCOUNT,
            resource: TEXT,
            subscriptionId: TEXT,
            resourceGroupName: TEXT,
          },
          "role",
          "tenantId",
          "clientId",
          "serviceAccountRef",
        ),
        cert: object(
          { path: text("cert"), vaultRole: TEXT, clientCert: SECRET_KEY, secretRef: SECRET_KEY },
          "clientCert",
          "secretRef",
        ),
      }),
    ),
  },
  "server",
);

const CLASS = described("Only a controller with this -controller-class serves the object.", TEXT);
const RETRIES = described(
  "Always exceeded: a failure is retried until it ends.",
  object({ maxRetries: INTEGER, retryInterval: TEXT }),
);

export const LABEL_SELECTOR: Schema = object({
  matchLabels: TEXT_MAP,
  matchExpressions: list(
    object(
      {
        key: TEXT,
        operator: { ...TEXT, enum: ["In", "NotIn", "Exists", "DoesNotExist"] },
        values: list(TEXT),
      },
      "key",
      "operator",
    ),
  ),
});

const STORE = object(
  {
    controller: CLASS,
    provider: described("Stores of other providers are left alone.", object({ vault: VAULT, openBao: OPEN_BAO })),
    retrySettings: RETRIES,
    refreshInterval: described(
      "The time between checks of the login and of the objects that it uses: seconds, or a duration.",
      INTEGER_OR_TEXT,
    ),
    conditions: described(
      "A ClusterSecretStore serves the namespaces that meet one of these. Without any it serves all.",
      list(
        object({
          namespaces: list(TEXT),
          namespaceRegexes: list(TEXT),
          namespaceSelector: LABEL_SELECTOR,
        }),
      ),
    ),
  },
  "provider",
);

const GENERATOR = object(
  {
    controller: CLASS,
    provider: VAULT,
    path: described("The path that issues the credential or certificate.", TEXT),
    method: described("GET, which is the default, POST, PUT or LIST.", TEXT),
    parameters: described("The body of a POST or PUT.", ANY_OBJECT),
    getParameters: described("The query of a GET.", { type: "object", additionalProperties: list(TEXT) }),
    resultType: described("The part of the response that becomes the keys.", choice("Data", "Auth", "Raw")),
    allowEmptyResponse: BOOLEAN,
    retrySettings: RETRIES,
  },
  "provider",
  "path",
);

const PASSWORD = object({
  length: { ...INTEGER, default: 24 },
  digits: described("The number of digits, by default a quarter of the length.", INTEGER),
  symbols: described("The number of symbols, by default a quarter of the length.", INTEGER),
  symbolCharacters: TEXT,
  noUpper: { ...BOOLEAN, default: false },
  allowRepeat: { ...BOOLEAN, default: false },
  encoding: choice("raw", "base64", "base64url", "base32", "hex"),
  prefix: TEXT,
  suffix: TEXT,
  secretKeys: described("The keys, each of which gets its own password. Default: password.", list(TEXT)),
});

const GENERATOR_REFERENCE = object({ apiVersion: TEXT, kind: TEXT, name: TEXT }, "kind", "name");
const STORE_REFERENCE = object({ name: TEXT, kind: { ...TEXT, enum: ["SecretStore", "ClusterSecretStore"] } });
const DECODING = choice("None", "Auto", "Base64", "Base64URL");
const STRATEGIES = {
  conversionStrategy: choice("Default", "Unicode"),
  decodingStrategy: DECODING,
  nullBytePolicy: { ...TEXT, enum: ["Ignore", "Fail"] },
};
const REMOTE = object(
  { key: TEXT, property: TEXT, version: TEXT, metadataPolicy: choice("None", "Fetch"), ...STRATEGIES },
  "key",
);

const REWRITE = object({
  regexp: object({ source: TEXT, target: TEXT }, "source", "target"),
  transform: object({ template: TEXT }, "template"),
  merge: object({
    strategy: choice("Extract", "JSON"),
    into: TEXT,
    priority: list(TEXT),
    priorityPolicy: choice("Strict", "IgnoreNotFound"),
    conflictPolicy: choice("Error", "Ignore"),
  }),
});

const TEMPLATE_SOURCE = object(
  { name: TEXT, items: list(object({ key: TEXT, templateAs: choice("Values", "KeysAndValues") }, "key")) },
  "name",
  "items",
);

export const TEMPLATE: Schema = object({
  engineVersion: choice("v2"),
  type: TEXT,
  mergePolicy: described("With Merge, the fetched keys stay beside those of the template.", choice("Replace", "Merge")),
  metadata: object({ labels: TEXT_MAP, annotations: TEXT_MAP, finalizers: list(TEXT) }),
  data: TEXT_MAP,
  templateFrom: list(
    object({
      configMap: TEMPLATE_SOURCE,
      secret: TEMPLATE_SOURCE,
      literal: TEXT,
      target: described("Data, Annotations or Labels, in any case.", text("Data")),
      valuesDecodingStrategy: DECODING,
    }),
  ),
});

const EXTERNAL_SECRET = object({
  secretStoreRef: STORE_REFERENCE,
  refreshPolicy: { ...TEXT, enum: ["Periodic", "OnChange", "CreatedOnce"] },
  refreshInterval: described("Changes arrive by watch; this is the pace without one. 0 fetches once.", text("1h")),
  target: {
    ...object({
      name: described("The name of the Secret, by default that of this object.", TEXT),
      creationPolicy: choice("Owner", "Orphan", "Merge", "CreateOrMerge", "None"),
      deletionPolicy: described("What follows when the source is deleted.", choice("Retain", "Delete", "Merge")),
      immutable: BOOLEAN,
      template: TEMPLATE,
    }),
    default: {},
  },
  data: described(
    "Single keys.",
    list(
      object(
        {
          secretKey: TEXT,
          remoteRef: REMOTE,
          sourceRef: object({
            storeRef: STORE_REFERENCE,
            generatorRef: described("Has no effect here.", GENERATOR_REFERENCE),
          }),
        },
        "secretKey",
        "remoteRef",
      ),
    ),
  ),
  dataFrom: described(
    "Sets of keys: all of one secret, secrets that are found, or the result of a generator.",
    list(
      object({
        extract: REMOTE,
        find: object({ path: TEXT, name: object({ regexp: TEXT }), tags: TEXT_MAP, ...STRATEGIES }),
        rewrite: list(REWRITE),
        sourceRef: object({
          storeRef: STORE_REFERENCE,
          generatorRef: GENERATOR_REFERENCE,
        }),
      }),
    ),
  ),
});

const API = "external-secrets.io/v1";
const GENERATORS_API = "generators.external-secrets.io/v1alpha1";
const OLDER = ["external-secrets.io/v1beta1"];
const CATEGORIES = ["external-secrets"];
const READY = {
  Status: '.status.conditions[?(@.type=="Ready")].reason',
  Ready: '.status.conditions[?(@.type=="Ready")].status',
};

export const EXTERNAL_SECRETS: Definition = {
  resource: resourceOf(API, "ExternalSecret"),
  olderApiVersions: OLDER,
  scope: "Namespaced",
  shortNames: ["es"],
  categories: CATEGORIES,
  description: "Keeps a Secret equal to secrets in Strongroom.",
  spec: EXTERNAL_SECRET,
  columns: { Store: ".spec.secretStoreRef.name", ...READY },
};

export const SECRET_STORES: Definition = {
  resource: resourceOf(API, "SecretStore"),
  olderApiVersions: OLDER,
  scope: "Namespaced",
  shortNames: ["ss"],
  categories: CATEGORIES,
  description: "A server and a login, for the ExternalSecrets of one namespace.",
  spec: STORE,
  columns: READY,
};

export const CLUSTER_SECRET_STORES: Definition = {
  ...SECRET_STORES,
  resource: resourceOf(API, "ClusterSecretStore"),
  scope: "Cluster",
  shortNames: ["css"],
  description: "A server and a login, for the ExternalSecrets of several namespaces.",
};

export const GENERATORS: Definition = {
  resource: resourceOf(GENERATORS_API, "VaultDynamicSecret"),
  scope: "Namespaced",
  categories: [...CATEGORIES, "external-secrets-generators"],
  description: "A request that issues a leased credential or a certificate for an ExternalSecret.",
  spec: GENERATOR,
};

export const PASSWORDS: Definition = {
  ...GENERATORS,
  resource: resourceOf(GENERATORS_API, "Password"),
  description: "The rules for a random password, which the controller makes for an ExternalSecret.",
  spec: PASSWORD,
};

export const EXTERNAL_SECRETS_DEFINITIONS: readonly Definition[] = [
  EXTERNAL_SECRETS,
  SECRET_STORES,
  CLUSTER_SECRET_STORES,
  GENERATORS,
  PASSWORDS,
];
