/** Mutants of the decisions by which the programs for Kubernetes keep tenants from each other and from their account. */

import { type Mutant, mutantsOf } from "./mutant.ts";

const SOURCES = "apps/kubernetes/src";
const CHECK_TEST = "apps/cli/src/commands/kubernetes/check.test.ts";

const beside = (unit: string, tested = unit) => ({
  file: `${SOURCES}/${unit}.ts`,
  test: `${SOURCES}/${tested}.test.ts`,
});

export const CONTROLLER_MUTANTS: readonly Mutant[] = [
  ...mutantsOf(beside("external-secrets/login"), [
    [
      "store-names-foreign-secret",
      "a store reads another namespace's Secret",
      "if (outside !== undefined) {",
      "if (false) {",
    ],
    ["client-key-unchecked", "a store uses another namespace's client key", "    tls?.keySecretRef,\n"],
    ["password-unchecked", "a store logs in with another namespace's password", "    userPass?.secretRef,\n"],
    [
      "login-shared-too-widely",
      "namespaces share a login that each has its own Secret for",
      "references.every(",
      "references.some(",
    ],
    [
      "login-path-unchecked",
      "a store sends its secret ID to any path",
      "auth.approle({ mount: checkedPath(path)",
      "auth.approle({ mount: path",
    ],
  ]),
  ...mutantsOf({ file: `${SOURCES}/takeover/kv-view.ts`, test: CHECK_TEST }, [
    [
      "check-reads-any-engine",
      "a store makes the check issue a credential",
      "mount?.isKv !== true",
      "mount === undefined",
    ],
    ["check-rotates-key", "the check rotates a sealing key", "return isHarmless", "return true"],
  ]),
  ...mutantsOf(beside("external-secrets/catalog"), [
    [
      "conditions-ignored",
      "every namespace uses a ClusterSecretStore",
      "if (!this.#admits(source, namespace)) {",
      "if (false) {",
    ],
    [
      "unknown-namespace-selected",
      "a selector admits a namespace whose labels are unknown",
      "labels !== undefined && matchesLabels(namespaceSelector, labels)",
      "matchesLabels(namespaceSelector, labels ?? {})",
    ],
    [
      "foreign-class-served",
      "a controller serves the stores of another class",
      "classes.some((one) => one === controller)",
      "true",
    ],
    [
      "namespace-limit-ignored",
      "a controller for one namespace serves the stores of others",
      "{ ...definition, namespace }",
      "definition",
    ],
  ]),
  ...mutantsOf(beside("external-secrets/store-cas"), [
    ["store-ca-for-all", "the CA of one server is trusted for all", "origin === wanted", "true"],
  ]),
  ...mutantsOf(beside("injector/reload", "injector/mutation"), [
    ["signal-reaches-host", "an agent signals the processes of its node by name", "spec.hostPID || "],
  ]),
  ...mutantsOf(beside("external-secrets/paths"), [
    ["key-leaves-mount", "a key with .. leaves the store's mount", ' || segment === ".."'],
    [
      "key-reads-own-token",
      "a key reads the token of a shared store",
      'store.version === "v1" && OWN_TOKEN.test(path)',
      "false",
    ],
  ]),
  ...mutantsOf(beside("external-secrets/references"), [
    [
      "saved-state-readable",
      "a store reads the tokens that the controller has saved",
      "found.metadata.labels?.[STATE_LABEL] !== undefined",
      "false",
    ],
    [
      "own-token-sent",
      "a store sends the controller's token to its server",
      "if (await this.#api.isOwnToken(credential)) {",
      "if (false) {",
    ],
  ]),
  ...mutantsOf(beside("cluster/kube-api", "external-secrets/references"), [
    [
      "own-account-unrecognized",
      "a new token of the controller's account passes as foreign",
      "(subjectOf(token) ?? token) === (subjectOf(own) ?? own)",
      "token === own",
    ],
    ["name-with-slash", "a name addresses an object of another namespace", ' || part.includes("/")'],
  ]),
  ...mutantsOf(beside("external-secrets/connections"), [
    [
      "any-server-allowed",
      "a store names a server that the controller does not allow",
      "!allowedOrigins.includes(url.origin)",
      "false",
    ],
    ["login-shared-by-namespaces", "one namespace gets the token of another", "home, provider];", "provider];"],
    ["login-inherited", "a store inherits the token of a deleted one", "[owner, ", "[object.metadata.name, "],
  ]),
  ...mutantsOf(beside("external-secrets/plan"), [
    [
      "token-secret-allowed",
      "a tenant has Kubernetes fill a Secret with an account's token",
      'FORBIDDEN_TYPES.includes(template?.type ?? "")',
      "false",
    ],
  ]),
  ...mutantsOf(beside("cluster/owned-secrets"), [
    [
      "foreign-secret-replaced",
      "a writer replaces a Secret that is not its own",
      '  if (existing !== undefined && mode !== "merged") checkOwner(existing, self, wanted);\n',
    ],
    [
      "owned-secret-adopted",
      "a writer adopts the Secret of another",
      "owner === undefined && adopts?.(existing)",
      "adopts?.(existing)",
    ],
    [
      "foreign-secret-deleted",
      "a writer deletes the Secret of another",
      "    if (ownerOf(secret) !== writerOf(writer)) return false;\n",
    ],
    ["foreign-key-merged", "a writer merges over the key of another", "if (rival !== undefined)", "if (false)"],
    [
      "owner-annotation-forged",
      "a writer that merges names itself the owner",
      "[MANAGED_LABEL, OWNER_ANNOTATION, CLAIMS_ANNOTATION, ...",
      "[MANAGED_LABEL, CLAIMS_ANNOTATION, ...",
    ],
  ]),
  ...mutantsOf(beside("push-secrets/plan", "push-secrets/push"), [
    [
      "push-without-consent",
      "a tenant pushes through a store that has not consented",
      "if (!allowed.some(admits)) {",
      "if (false) {",
    ],
    ["push-beside-folder", "consent for a folder covers those whose names begin alike", "{granted}/`", "{granted}`"],
  ]),
  ...mutantsOf(beside("push-secrets/push"), [
    ["push-over-neighbour", "a namespace overwrites what another has pushed", "owner.namespace === namespace", "true"],
    ["withdraw-foreign", "a PushSecret deletes a secret that it has not pushed", " || !isOwn(remote, pusher)"],
  ]),
  ...mutantsOf(beside("cluster-external-secrets/reconciler", "controller/jobs"), [
    [
      "tenant-object-replaced",
      "a ClusterExternalSecret replaces a tenant's own object",
      "existing !== undefined && parentOf(existing) !== object.metadata.name",
      "false",
    ],
  ]),
  ...mutantsOf(beside("cluster/reconciler", "controller/jobs"), [
    [
      "unlisted-namespace-served",
      "the controller serves a namespace that is left to another",
      "onlyNamespaces.includes(namespace)",
      "true",
    ],
  ]),
  ...mutantsOf(beside("sealed-secrets/definition"), [
    [
      "scope-without-namespace",
      "a sealed value opens in another namespace",
      "return { label: `",
      "return { label: name, unused: `",
    ],
  ]),
  ...mutantsOf(beside("sealed-secrets/unsealer"), [
    ["session-key-without-scope", "a session key is remembered across scopes", "{scope.label}`;", '{""}`;'],
  ]),
  ...mutantsOf(beside("csi/parameters"), [
    [
      "class-names-any-server",
      "a class sends a pod's token to any server",
      "allowedAddresses.length > 0 && !isAllowed",
      "false",
    ],
  ]),
  ...mutantsOf(beside("csi/objects", "csi/parameters"), [
    [
      "file-leaves-volume",
      "a file is written outside of its volume",
      ' || name.split("/").some((part) => /^\\.{0,2}$/.test(part))',
    ],
  ]),
];
