/** The operations below `sys/` and `identity/` that Vault or OpenBao has, and that no endpoint here serves. */
import type { MissingOperations } from "@strongroom/logical";

export const MISSING_IN_SYS: readonly MissingOperations[] = [
  {
    paths: ["plugins/runtimes"],
    feature: "plugins in containers",
    instead: "Put the program into plugin_directory, and register it at sys/plugins/catalog.",
  },
  {
    paths: ["plugins/catalog/+"],
    only: ["read", "update", "delete"],
    feature: "plugins without a type",
    instead: "Put auth, database or secret before the plugin's name.",
  },
  {
    paths: ["plugins/reload/backend/status"],
    only: ["read"],
    feature: "the status of a reload",
    instead: "A reload holds on all nodes once it has returned.",
  },
  {
    paths: ["pprof"],
    feature: "the profiler of Go",
    instead: "Use sys/metrics, or collect a report with `strongroom debug`.",
  },
  {
    paths: ["raw", "internal/inspect"],
    feature: "direct access to its storage and its router",
    instead: "Read sys/mounts and sys/auth, or save a snapshot.",
  },
  {
    paths: ["generate-root"],
    only: ["read", "update", "delete"],
    feature: "this short form of the path",
    instead: "Use sys/generate-root/attempt.",
  },
  {
    paths: ["storage/raft/configuration"],
    only: ["update"],
    feature: "this way to read the members",
    instead: "Use GET.",
  },
  {
    paths: ["billing", "internal/counters/activity", "internal/counters/config", "license", "reporting"],
    feature: "a licence, and the usage reports for one",
    instead: "sys/internal/counters/entities and sys/internal/counters/tokens count clients.",
  },
  {
    paths: ["config/oauth-resource-server", "activation-flags/oauth-resource-server"],
    feature: "the use of OAuth access tokens as its own",
    instead: "Log in with the token at the jwt auth method.",
  },
  {
    paths: ["activation-flags", "experiments", "internal/ui/feature-flags"],
    feature: "feature flags",
    instead: "A feature is available once all members run a release that has it.",
  },
  {
    paths: ["internal/ui/authenticated-messages", "internal/ui/unauthenticated-messages", "config/ui/custom-messages"],
    feature: "custom messages in the console",
    instead: "The description of a mount can hold a note for its users.",
  },
  {
    paths: ["well-known"],
    feature: "redirects from /.well-known/ to mounts",
    instead: "Give clients the mount's own URL.",
  },
  {
    paths: ["replication"],
    feature: "replication between clusters",
    instead: "Every member serves all requests. Scheduled backups cover a disaster.",
  },
  {
    paths: ["sync"],
    feature: "Vault's synchronization of secrets",
    instead: "Use `strongroom kv link create`.",
  },
  {
    paths: ["mfa/method"],
    feature: "MFA for single paths",
    instead: "Use identity/mfa for logins, and control_group in a policy for approvals.",
  },
  {
    paths: ["policies/egp", "policies/rgp"],
    feature: "Sentinel policies",
    instead: "Use parameter rules and control_group in an ACL policy.",
  },
  {
    paths: ["config/control-group"],
    feature: "settings for all control groups",
    instead: "Set ttl in the control_group of each policy.",
  },
  {
    paths: ["config/group-policy-application"],
    feature: "groups across namespaces",
    instead: "Give the group a policy in the namespace above, whose paths begin with the child's name.",
  },
  {
    paths: ["managed-keys", "external-keys", "sealwrap"],
    feature: "keys and values that stay in an HSM or a key service",
    instead: "All keys are stored inside the barrier, which such a service can seal.",
  },
  {
    paths: ["workflows"],
    feature: "OpenBao's workflows",
    instead: "sys/batch-write makes several writes to KV mounts at once.",
  },
];

export const MISSING_IN_IDENTITY: readonly MissingOperations[] = [
  {
    paths: ["oidc/+/.well-known"],
    feature: "an issuer of tokens for plugins",
    instead: "Identity tokens are described below identity/oidc/.well-known.",
  },
];
