/** The commands of the group `namespace`, for the list in `commands.ts`. */
import type { Commands } from "../../command.ts";

export const NAMESPACE_COMMANDS: Commands = {
  "namespace create": {
    summary: "Create a namespace",
    load: async () => (await import("./create.ts")).namespaceCreate,
  },
  "namespace delete": {
    summary: "Delete a namespace with its data",
    load: async () => (await import("./delete.ts")).namespaceDelete,
  },
  "namespace delete-sealed": {
    summary: "Delete a sealed namespace without its key",
    load: async () => (await import("./delete-sealed.ts")).namespaceDeleteSealed,
  },
  "namespace list": {
    summary: "List child namespaces",
    load: async () => (await import("./list.ts")).namespaceList,
  },
  "namespace lock": {
    summary: "Refuse all requests to a namespace",
    load: async () => (await import("./lock.ts")).namespaceLock,
  },
  "namespace lookup": {
    summary: "Show a namespace",
    load: async () => (await import("./lookup.ts")).namespaceLookup,
  },
  "namespace patch": {
    summary: "Change a namespace's metadata",
    load: async () => (await import("./patch.ts")).namespacePatch,
  },
  "namespace scan": {
    summary: "List namespaces recursively",
    load: async () => (await import("./list.ts")).namespaceScan,
  },
  "namespace seal": {
    summary: "Seal a namespace",
    load: async () => (await import("./seal.ts")).namespaceSeal,
  },
  "namespace seal-status": {
    summary: "Show the status of a namespace's seal",
    load: async () => (await import("./seal-status.ts")).namespaceSealStatus,
  },
  "namespace unlock": {
    summary: "Unlock a namespace",
    load: async () => (await import("./unlock.ts")).namespaceUnlock,
  },
  "namespace unseal": {
    summary: "Submit a key share of a namespace",
    load: async () => (await import("./unseal.ts")).namespaceUnseal,
  },
};
