import type { Commands } from "../../command.ts";

export const TRASH_COMMANDS: Commands = {
  "trash list": {
    summary: "List the deletions that can be undone",
    load: async () => (await import("./list.ts")).trashList,
  },
  "trash purge": {
    summary: "Erase what was deleted, for good",
    load: async () => (await import("./purge.ts")).trashPurge,
  },
  "trash restore": {
    summary: "Undo a deletion, or all of one client",
    load: async () => (await import("./restore.ts")).trashRestore,
  },
};
