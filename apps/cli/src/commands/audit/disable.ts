import { trimAround } from "@strongroom/runtime";
import { type Command, defineApiCommand } from "../common/api-command.ts";
import { deleteWithUndo, UNDO_HELP } from "../common/undo-line.ts";

export const auditDisable: Command = defineApiCommand({
  usage: "[options] PATH",
  description: `Disables an audit device. The nodes keep writing their own audit streams. ${UNDO_HELP}

  strongroom audit disable siem`,
  run(context, { readConnection, format, positional }) {
    const path = trimAround(positional[0] ?? "", "/");
    const done = `Success! Disabled audit device (if it was enabled) at: ${path}/`;
    return deleteWithUndo(context, readConnection(), { path: `sys/audit/${path}`, format, done });
  },
});
