import type { Commands } from "../../command.ts";

export const POLICY_COMMANDS: Commands = {
  "policy delete": {
    summary: "Delete a policy",
    load: async () => (await import("./delete.ts")).policyDelete,
  },
  "policy diff": {
    summary: "Show who gains and loses by a new text",
    load: async () => (await import("./diff.ts")).policyDiff,
  },
  "policy explain": {
    summary: "Explain why access is allowed or denied",
    load: async () => (await import("./explain.ts")).policyExplain,
  },
  "policy fmt": {
    summary: "Check and format a policy file",
    load: async () => (await import("./fmt.ts")).policyFmt,
  },
  "policy history": {
    summary: "List the versions of a policy",
    load: async () => (await import("./history.ts")).policyHistory,
  },
  "policy list": {
    summary: "List policies",
    load: async () => (await import("./list.ts")).policyList,
  },
  "policy read": {
    summary: "Print a policy",
    load: async () => (await import("./read.ts")).policyRead,
  },
  "policy rollback": {
    summary: "Restore an earlier version of a policy",
    load: async () => (await import("./rollback.ts")).policyRollback,
  },
  "policy who-can": {
    summary: "List the holders of an access",
    load: async () => (await import("./who-can.ts")).policyWhoCan,
  },
  "policy write": {
    summary: "Write a policy",
    load: async () => (await import("./write.ts")).policyWrite,
  },
};
