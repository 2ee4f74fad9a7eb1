import type { Commands } from "../../command.ts";

export const INVITE_COMMANDS: Commands = {
  "invite accept": {
    summary: "Set your password with an invitation",
    load: async () => (await import("./accept.ts")).inviteAccept,
  },
  "invite list": {
    summary: "List the invitations not yet accepted",
    load: async () => (await import("./invite.ts")).inviteList,
  },
  "invite withdraw": {
    summary: "Withdraw an invitation",
    load: async () => (await import("./invite.ts")).inviteWithdraw,
  },
};

export const GROUP_COMMANDS: Commands = {
  "group add": { summary: "Add members to a group", load: async () => (await import("./members.ts")).groupAdd },
  "group list": {
    summary: "List the groups, or the members of one",
    load: async () => (await import("./members.ts")).groupList,
  },
  "group remove": {
    summary: "Remove members from a group",
    load: async () => (await import("./members.ts")).groupRemove,
  },
};
