/**
 * All commands by name, in the order of `strongroom help`: single words first, then the groups. A command is loaded only when
 * it runs, so that help and version respond at once.
 */
import type { Commands } from "./command.ts";
import { APPROVAL_COMMANDS } from "./commands/approvals/group.ts";
import { BRIDGE_COMMANDS } from "./commands/bridge/group.ts";
import { KV_COMMANDS } from "./commands/kv/group.ts";
import { NAMESPACE_COMMANDS } from "./commands/namespace/group.ts";
import { RAFT_COMMANDS } from "./commands/operator/raft/group.ts";
import { GROUP_COMMANDS, INVITE_COMMANDS } from "./commands/people/group.ts";
import { PLUGIN_COMMANDS } from "./commands/plugin/group.ts";
import { POLICY_COMMANDS } from "./commands/policy/group.ts";
import { ROLLOUT_COMMANDS } from "./commands/rollout/group.ts";
import { TRASH_COMMANDS } from "./commands/trash/group.ts";

export const COMMANDS: Commands = {
  agent: {
    summary: "Keep a token, files and variables current",
    load: async () => (await import("./commands/agent/agent.ts")).agentCommand("agent"),
  },
  completion: {
    summary: "Print a script for completion in a shell",
    load: async () => (await import("./commands/completion/completion.ts")).completion(COMMANDS),
  },
  consumers: {
    summary: "List who uses which version of a secret",
    load: async () => (await import("./commands/consumers/consumers.ts")).consumers,
  },
  "cut-over": {
    summary: "Take over from the old server",
    load: async () => (await import("./commands/cut-over.ts")).cutOver,
  },
  debug: {
    summary: "Collect a support bundle",
    load: async () => (await import("./commands/debug.ts")).debug,
  },
  delete: { summary: "Delete a path", load: async () => (await import("./commands/delete.ts")).deletePath },
  demo: {
    summary: "Run a demo cluster on this machine",
    load: async () => (await import("./commands/demo.ts")).demo,
  },
  expiring: {
    summary: "List what is due, failing or expiring",
    load: async () => (await import("./commands/expiring.ts")).expiring,
  },
  export: {
    summary: "Copy to another server or a file",
    load: async () => (await import("./commands/transfer-command.ts")).transferCommand("export"),
  },
  import: {
    summary: "Copy from Vault, OpenBao or a file",
    load: async () => (await import("./commands/transfer-command.ts")).transferCommand("import"),
  },
  invite: {
    summary: "Invite a person with a one-time link",
    load: async () => (await import("./commands/people/invite.ts")).invitePerson,
  },
  list: { summary: "List the names below a path", load: async () => (await import("./commands/list.ts")).list },
  login: {
    summary: "Log in and store the token",
    load: async () => (await import("./commands/login.ts")).login,
  },
  logout: {
    summary: "Remove the stored token",
    load: async () => (await import("./commands/logout.ts")).logout,
  },
  monitor: {
    summary: "The same as operator monitor",
    load: async () => (await import("./commands/operator/monitor.ts")).operatorMonitor,
  },
  offboard: {
    summary: "End the access of a person, role or token",
    load: async () => (await import("./commands/offboard.ts")).offboard,
  },
  patch: {
    summary: "Change part of the data at a path",
    load: async () => (await import("./commands/patch.ts")).patch,
  },
  "path-help": {
    summary: "Show the server's help for a path",
    load: async () => (await import("./commands/path-help.ts")).pathHelp,
  },
  proxy: {
    summary: "Serve the API with a login and a cache",
    load: async () => (await import("./commands/agent/agent.ts")).agentCommand("proxy"),
  },
  read: { summary: "Read a path", load: async () => (await import("./commands/read.ts")).read },
  recover: {
    summary: "Recover secrets from a loaded backup",
    load: async () => (await import("./commands/recover.ts")).recover,
  },
  render: {
    summary: "Render one template of the agent",
    load: async () => (await import("./commands/render.ts")).render,
  },
  run: {
    summary: "Run a command with secrets as variables",
    load: async () => (await import("./commands/run.ts")).run,
  },
  scan: {
    summary: "List names below a path, recursively",
    load: async () => (await import("./commands/scan.ts")).scanPath,
  },
  server: { summary: "Run a server", load: async () => (await import("./commands/server.ts")).server },
  setup: {
    summary: "Set up a cluster, or join one",
    load: async () => (await import("./commands/setup.ts")).setup,
  },
  ssh: {
    summary: "Log in to a host through the ssh engine",
    load: async () => (await import("./commands/ssh/ssh.ts")).ssh,
  },
  status: {
    summary: "Show the seal and high-availability state",
    load: async () => (await import("./commands/status.ts")).status,
  },
  unwrap: {
    summary: "Unwrap a wrapped response",
    load: async () => (await import("./commands/unwrap.ts")).unwrap,
  },
  version: { summary: "Print the version", load: async () => (await import("./commands/version.ts")).version },
  "version-history": {
    summary: "Show the versions that led the cluster",
    load: async () => (await import("./commands/version-history.ts")).versionHistory,
  },
  write: { summary: "Write to a path", load: async () => (await import("./commands/write.ts")).write },
  "access request": {
    summary: "Ask to join a group for a limited time",
    load: async () => (await import("./commands/approvals/access-request.ts")).accessRequest,
  },
  "agent ready": {
    summary: "Check that an agent has written its files",
    load: async () => (await import("./commands/agent/ready.ts")).agentReady,
  },
  ...APPROVAL_COMMANDS,
  "audit disable": {
    summary: "Disable an audit device",
    load: async () => (await import("./commands/audit/disable.ts")).auditDisable,
  },
  "audit enable": {
    summary: "Enable an audit device",
    load: async () => (await import("./commands/audit/enable.ts")).auditEnable,
  },
  "audit heads": {
    summary: "Export the audit key and stream heads",
    load: async () => (await import("./commands/audit/heads.ts")).auditHeads,
  },
  "audit list": {
    summary: "List audit devices",
    load: async () => (await import("./commands/audit/list.ts")).auditList,
  },
  "audit search": {
    summary: "Search the audit records of the cluster",
    load: async () => (await import("./commands/audit/search.ts")).auditSearch,
  },
  "audit tail": {
    summary: "Show or follow the audit records",
    load: async () => (await import("./commands/audit/tail.ts")).auditTail,
  },
  "audit verify": {
    summary: "Check audit records for changes and gaps",
    load: async () => (await import("./commands/audit/verify.ts")).auditVerify,
  },
  "auth disable": {
    summary: "Disable an auth method",
    load: async () => (await import("./commands/common/mount-commands.ts")).mountDisableCommand("auth"),
  },
  "auth enable": {
    summary: "Enable an auth method",
    load: async () => (await import("./commands/common/mount-commands.ts")).mountEnableCommand("auth"),
  },
  "auth help": {
    summary: "Show an auth method's help",
    load: async () => (await import("./commands/auth/help.ts")).authHelp,
  },
  "auth list": {
    summary: "List auth methods",
    load: async () => (await import("./commands/common/mount-commands.ts")).mountListCommand("auth"),
  },
  "auth move": {
    summary: "Move an auth method to another path",
    load: async () => (await import("./commands/common/mount-commands.ts")).mountMoveCommand("auth"),
  },
  "auth tune": {
    summary: "Change an auth method's settings",
    load: async () => (await import("./commands/common/mount-commands.ts")).mountTuneCommand("auth"),
  },
  ...BRIDGE_COMMANDS,
  "ceremony drill": {
    summary: "Prove that your key share exists",
    load: async () => (await import("./commands/ceremony/drill.ts")).ceremonyDrill,
  },
  "ceremony join": {
    summary: "Give your key share to a ceremony",
    load: async () => (await import("./commands/ceremony/join.ts")).ceremonyJoin,
  },
  "ceremony start": {
    summary: "Start what custodians approve",
    load: async () => (await import("./commands/ceremony/start.ts")).ceremonyStart,
  },
  "ceremony watch": {
    summary: "Show a ceremony live",
    load: async () => (await import("./commands/ceremony/watch.ts")).ceremonyWatch,
  },
  ...GROUP_COMMANDS,
  ...INVITE_COMMANDS,
  "kubernetes adopt": {
    summary: "Copy unmanaged Secrets into KV",
    load: async () => (await import("./commands/kubernetes/adopt.ts")).kubernetesAdopt,
  },
  "kubernetes check": {
    summary: "Say what a takeover would change",
    load: async () => (await import("./commands/kubernetes/check.ts")).kubernetesCheck,
  },
  "kubernetes controller": {
    summary: "Keep Kubernetes Secrets current",
    load: async () => (await import("./commands/kubernetes/controller.ts")).kubernetesController,
  },
  "kubernetes crds": {
    summary: "Print the controller's definitions",
    load: async () => (await import("./commands/kubernetes/crds.ts")).kubernetesCrds,
  },
  "kubernetes csi": {
    summary: "Serve the Secrets Store CSI driver",
    load: async () => (await import("./commands/kubernetes/csi.ts")).kubernetesCsi,
  },
  "kubernetes import-sealing-keys": {
    summary: "Import the keys of Sealed Secrets",
    load: async () => (await import("./commands/kubernetes/import-sealing-keys.ts")).kubernetesImportSealingKeys,
  },
  "kubernetes init": {
    summary: "Set up the cluster of a Helm release",
    load: async () => (await import("./commands/kubernetes/init.ts")).kubernetesInit,
  },
  "kubernetes injector": {
    summary: "Add the agent to annotated pods",
    load: async () => (await import("./commands/kubernetes/injector.ts")).kubernetesInjector,
  },
  "kubernetes kms": {
    summary: "Encrypt etcd for the API server",
    load: async () => (await import("./commands/kubernetes/kms.ts")).kubernetesKms,
  },
  "kubernetes prepare": {
    summary: "Create what the Helm chart cannot render",
    load: async () => (await import("./commands/kubernetes/prepare.ts")).kubernetesPrepare,
  },
  "kubernetes recover": {
    summary: "Recover a release without a majority",
    load: async () => (await import("./commands/kubernetes/recover.ts")).kubernetesRecover,
  },
  "kubernetes recovery-key": {
    summary: "Collect a release's first recovery key",
    load: async () => (await import("./commands/kubernetes/recovery-key.ts")).kubernetesRecoveryKey,
  },
  "kubernetes renew-certificate": {
    summary: "Renew a release's certificate or CA",
    load: async () => (await import("./commands/kubernetes/renew-certificate.ts")).kubernetesRenewCertificate,
  },
  "kubernetes replace": {
    summary: "Give a pod a new node and volume",
    load: async () => (await import("./commands/kubernetes/replace.ts")).kubernetesReplace,
  },
  "kubernetes restart": {
    summary: "Replace outdated pods, one at a time",
    load: async () => (await import("./commands/kubernetes/restart.ts")).kubernetesRestart,
  },
  "kubernetes scale": {
    summary: "Grow or shrink a release",
    load: async () => (await import("./commands/kubernetes/scale.ts")).kubernetesScale,
  },
  "kubernetes unseal": {
    summary: "Unseal the pods of a release",
    load: async () => (await import("./commands/kubernetes/unseal.ts")).kubernetesUnseal,
  },
  "kubernetes volumes": {
    summary: "Enlarge the volumes, or add one for audit",
    load: async () => (await import("./commands/kubernetes/volumes.ts")).kubernetesVolumes,
  },
  ...KV_COMMANDS,
  "leaks install-hook": {
    summary: "Stop commits or pushes that add a secret",
    load: async () => (await import("./commands/leaks/install-hook.ts")).leaksInstallHook,
  },
  "leaks scan": {
    summary: "Find secrets in files, git and images",
    load: async () => (await import("./commands/leaks/scan.ts")).leaksScan,
  },
  "lease lookup": {
    summary: "Show a lease",
    load: async () => (await import("./commands/lease/lookup.ts")).leaseLookup,
  },
  "lease renew": {
    summary: "Renew a lease",
    load: async () => (await import("./commands/lease/renew.ts")).leaseRenew,
  },
  "lease revoke": {
    summary: "Revoke a lease",
    load: async () => (await import("./commands/lease/revoke.ts")).leaseRevoke,
  },
  ...NAMESPACE_COMMANDS,
  "operator accept": {
    summary: "Accept a condition for a time",
    load: async () => (await import("./commands/operator/accept.ts")).operatorAccept,
  },
  "operator check-settings": {
    summary: "List settings that grant too much",
    load: async () => (await import("./commands/operator/check-settings.ts")).operatorCheckSettings,
  },
  "operator diagnose": {
    summary: "Examine a node and name remedies",
    load: async () => (await import("./commands/operator/diagnose.ts")).operatorDiagnose,
  },
  "operator generate-root": {
    summary: "Generate a root token with key shares",
    load: async () => (await import("./commands/operator/generate-root.ts")).operatorGenerateRoot,
  },
  "operator init": {
    summary: "Initialize a cluster",
    load: async () => (await import("./commands/operator/init.ts")).operatorInit,
  },
  "operator key-status": {
    summary: "Show the encryption key's term",
    load: async () => (await import("./commands/operator/key-status.ts")).operatorKeyStatus,
  },
  "operator member-unseal": {
    summary: "Unseal members that restart",
    load: async () => (await import("./commands/operator/member-unseal.ts")).operatorMemberUnseal,
  },
  "operator members": {
    summary: "List the nodes and show the leader",
    load: async () => (await import("./commands/operator/members.ts")).operatorMembers,
  },
  "operator monitor": {
    summary: "Follow the log of a node",
    load: async () => (await import("./commands/operator/monitor.ts")).operatorMonitor,
  },
  "operator overview": {
    summary: "Show each node's version, disk and load",
    load: async () => (await import("./commands/operator/overview.ts")).operatorOverview,
  },
  ...RAFT_COMMANDS,
  "operator rekey": {
    summary: "Replace the key shares and the root key",
    load: async () => (await import("./commands/operator/rekey.ts")).operatorRekey,
  },
  "operator rotate": {
    summary: "Rotate the encryption key",
    load: async () => (await import("./commands/operator/rotate.ts")).operatorRotate,
  },
  "operator rotate-keys": {
    summary: "The same as operator rekey",
    load: async () => (await import("./commands/operator/rekey.ts")).operatorRotateKeys,
  },
  "operator seal": {
    summary: "Seal a node",
    load: async () => (await import("./commands/operator/seal.ts")).operatorSeal,
  },
  "operator step-down": {
    summary: "Make the leader step down",
    load: async () => (await import("./commands/operator/step-down.ts")).operatorStepDown,
  },
  "operator unseal": {
    summary: "Unseal a node with a key share",
    load: async () => (await import("./commands/operator/unseal.ts")).operatorUnseal,
  },
  "operator validate-config": {
    summary: "Check a server's configuration",
    load: async () => (await import("./commands/operator/validate-config.ts")).operatorValidateConfig,
  },
  "password change": {
    summary: "Change your own password",
    load: async () => (await import("./commands/people/password.ts")).passwordChange,
  },
  "pki health-check": {
    summary: "Check a PKI mount for problems",
    load: async () => (await import("./commands/pki/health-check.ts")).pkiHealthCheck,
  },
  "pki issue": {
    summary: "Create an intermediate CA",
    load: async () => (await import("./commands/pki/issue.ts")).pkiIssue,
  },
  "pki list-intermediates": {
    summary: "List the issuers that a CA signed",
    load: async () => (await import("./commands/pki/list-intermediates.ts")).pkiListIntermediates,
  },
  "pki reissue": {
    summary: "Create a CA like an existing one",
    load: async () => (await import("./commands/pki/issue.ts")).pkiReissue,
  },
  "pki verify-sign": {
    summary: "Check whether one issuer signed another",
    load: async () => (await import("./commands/pki/verify-sign.ts")).pkiVerifySign,
  },
  ...PLUGIN_COMMANDS,
  ...POLICY_COMMANDS,
  "print token": {
    summary: "Print the token that commands use",
    load: async () => (await import("./commands/print-token.ts")).printToken,
  },
  ...ROLLOUT_COMMANDS,
  "secrets disable": {
    summary: "Disable a secrets engine",
    load: async () => (await import("./commands/common/mount-commands.ts")).mountDisableCommand("secrets"),
  },
  "secrets enable": {
    summary: "Enable a secrets engine",
    load: async () => (await import("./commands/common/mount-commands.ts")).mountEnableCommand("secrets"),
  },
  "secrets list": {
    summary: "List secrets engines",
    load: async () => (await import("./commands/common/mount-commands.ts")).mountListCommand("secrets"),
  },
  "secrets move": {
    summary: "Move a secrets engine to another path",
    load: async () => (await import("./commands/common/mount-commands.ts")).mountMoveCommand("secrets"),
  },
  "secrets tune": {
    summary: "Change a secrets engine's settings",
    load: async () => (await import("./commands/common/mount-commands.ts")).mountTuneCommand("secrets"),
  },
  "setup join-line": {
    summary: "Print a line that lets one node join",
    load: async () => (await import("./commands/setup-join-line.ts")).setupJoinLine,
  },
  "token capabilities": {
    summary: "Show a token's capabilities on a path",
    load: async () => (await import("./commands/token/capabilities.ts")).tokenCapabilities,
  },
  "token create": {
    summary: "Create a token",
    load: async () => (await import("./commands/token/create.ts")).tokenCreate,
  },
  "token lookup": {
    summary: "Show a token's properties",
    load: async () => (await import("./commands/token/lookup.ts")).tokenLookup,
  },
  "token renew": {
    summary: "Renew a token",
    load: async () => (await import("./commands/token/renew.ts")).tokenRenew,
  },
  "token revoke": {
    summary: "Revoke a token",
    load: async () => (await import("./commands/token/revoke.ts")).tokenRevoke,
  },
  "transit import": {
    summary: "Import an encryption or signing key",
    load: async () => (await import("./commands/transit/import-command.ts")).transitImport,
  },
  "transit import-version": {
    summary: "Import a new version of an imported key",
    load: async () => (await import("./commands/transit/import-command.ts")).transitImportVersion,
  },
  ...TRASH_COMMANDS,
};
