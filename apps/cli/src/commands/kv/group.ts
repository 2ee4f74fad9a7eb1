/** The commands of the group `kv`, for the list in `commands.ts`. */
import type { Commands } from "../../command.ts";

export const KV_COMMANDS: Commands = {
  "kv copy": {
    summary: "Copy secrets with all their versions",
    load: async () => (await import("./transfer-command.ts")).kvTransferCommand("copy"),
  },
  "kv delete": {
    summary: "Delete versions, or a folder",
    load: async () => (await import("./delete.ts")).kvDelete,
  },
  "kv destroy": {
    summary: "Permanently remove the data of versions",
    load: async () => (await import("./versions-command.ts")).kvDestroy,
  },
  "kv diff": {
    summary: "Compare versions or secrets",
    load: async () => (await import("./diff.ts")).kvDiff,
  },
  "kv enable-versioning": {
    summary: "Enable versions for a KV engine",
    load: async () => (await import("./enable-versioning.ts")).kvEnableVersioning,
  },
  "kv get": { summary: "Read a secret", load: async () => (await import("./get.ts")).kvGet },
  "kv link create": {
    summary: "Link a folder to a cloud vault",
    load: async () => (await import("./link.ts")).kvLinkCreate,
  },
  "kv link delete": {
    summary: "Delete a link",
    load: async () => (await import("./link.ts")).kvLinkDelete,
  },
  "kv link list": {
    summary: "List the links of a mount",
    load: async () => (await import("./link.ts")).kvLinkList,
  },
  "kv link status": {
    summary: "Show a link's settings and status",
    load: async () => (await import("./link.ts")).kvLinkStatus,
  },
  "kv link sync": {
    summary: "Sync a link now",
    load: async () => (await import("./link.ts")).kvLinkSync,
  },
  "kv list": {
    summary: "List the secrets in a folder",
    load: async () => (await import("./list.ts")).kvList,
  },
  "kv log": {
    summary: "List the changes of a folder",
    load: async () => (await import("./log.ts")).kvLog,
  },
  "kv metadata delete": {
    summary: "Delete a secret with all its versions",
    load: async () => (await import("./metadata-delete.ts")).kvMetadataDelete,
  },
  "kv metadata get": {
    summary: "Show a secret's metadata",
    load: async () => (await import("./metadata-get.ts")).kvMetadataGet,
  },
  "kv metadata patch": {
    summary: "Change part of a secret's metadata",
    load: async () => (await import("./metadata-patch.ts")).kvMetadataPatch,
  },
  "kv metadata put": {
    summary: "Set a secret's metadata",
    load: async () => (await import("./metadata-put.ts")).kvMetadataPut,
  },
  "kv move": {
    summary: "Move secrets with all their versions",
    load: async () => (await import("./transfer-command.ts")).kvTransferCommand("move"),
  },
  "kv patch": {
    summary: "Change some keys of a secret",
    load: async () => (await import("./patch.ts")).kvPatch,
  },
  "kv promote": {
    summary: "Bring keys to another environment",
    load: async () => (await import("./promote.ts")).kvPromote,
  },
  "kv protect": {
    summary: "Require approval for changes in a folder",
    load: async () => (await import("./protect.ts")).kvProtect,
  },
  "kv put": {
    summary: "Write a new version of a secret",
    load: async () => (await import("./put.ts")).kvPut,
  },
  "kv reference delete": {
    summary: "Stop keys from following other secrets",
    load: async () => (await import("./references.ts")).kvReferenceDelete,
  },
  "kv reference set": {
    summary: "Make keys follow other secrets",
    load: async () => (await import("./references.ts")).kvReferenceSet,
  },
  "kv references": {
    summary: "Show a secret's sources and followers",
    load: async () => (await import("./references.ts")).kvReferences,
  },
  "kv revert": {
    summary: "Undo a change",
    load: async () => (await import("./log.ts")).kvRevert,
  },
  "kv rollback": {
    summary: "Restore an old version as the newest",
    load: async () => (await import("./rollback.ts")).kvRollback,
  },
  "kv rotate": {
    summary: "Rotate a secret now",
    load: async () => (await import("./rotation.ts")).kvRotate,
  },
  "kv rotation delete": {
    summary: "End a secret's rotation",
    load: async () => (await import("./rotation.ts")).kvRotationDelete,
  },
  "kv rotation get": {
    summary: "Show a secret's rotation",
    load: async () => (await import("./rotation.ts")).kvRotationGet,
  },
  "kv rotation set": {
    summary: "Schedule a rotation, or set a due date",
    load: async () => (await import("./rotation.ts")).kvRotationSet,
  },
  "kv scan": {
    summary: "List secrets, including subfolders",
    load: async () => (await import("./scan.ts")).kvScan,
  },
  "kv search": {
    summary: "Find secrets by name, or by a key",
    load: async () => (await import("./search.ts")).kvSearch,
  },
  "kv share": {
    summary: "Share a folder, or list who has access",
    load: async () => (await import("./share.ts")).kvShare,
  },
  "kv undelete": {
    summary: "Restore deleted versions",
    load: async () => (await import("./versions-command.ts")).kvUndelete,
  },
  "kv unprotect": {
    summary: "Stop requiring approval in a folder",
    load: async () => (await import("./protect.ts")).kvUnprotect,
  },
  "kv unshare": {
    summary: "Take a share back",
    load: async () => (await import("./unshare.ts")).kvUnshare,
  },
  "kv watch": {
    summary: "Print changes of secrets as they happen",
    load: async () => (await import("./watch.ts")).kvWatch,
  },
};
