import type { Commands } from "../../command.ts";

export const APPROVAL_COMMANDS: Commands = {
  "approvals approve": {
    summary: "Approve a request",
    load: async () => (await import("./approve.ts")).approvalsApprove,
  },
  "approvals list": {
    summary: "List the requests that wait for approval",
    load: async () => (await import("./list.ts")).approvalsList,
  },
  "approvals refuse": {
    summary: "Refuse a request",
    load: async () => (await import("./one-request.ts")).approvalsRefuse,
  },
  "approvals run": {
    summary: "Run your approved request",
    load: async () => (await import("./run.ts")).approvalsRun,
  },
  "approvals show": {
    summary: "Show a request and its approvals",
    load: async () => (await import("./one-request.ts")).approvalsShow,
  },
  "approvals watch": {
    summary: "Follow the requests that you may approve",
    load: async () => (await import("./watch.ts")).approvalsWatch,
  },
  "approvals withdraw": {
    summary: "Withdraw your request",
    load: async () => (await import("./one-request.ts")).approvalsWithdraw,
  },
};
