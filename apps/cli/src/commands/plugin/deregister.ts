/** The command `plugin deregister`. */
import { type Command, defineApiCommand } from "../common/api-command.ts";
import { deleteWithUndo, UNDO_HELP } from "../common/undo-line.ts";
import { entryPath, VERSION_FLAG } from "./catalog.ts";

export const pluginDeregister: Command = defineApiCommand({
  usage: "[options] TYPE NAME",
  description: `Removes a version of a plugin from the catalog, unless a mount, a connection or a pin uses it. The program's file stays. ${UNDO_HELP}

  strongroom plugin deregister -version=v1.2.0 secret consul`,
  flags: VERSION_FLAG,
  run(context, { readConnection, flags: { version }, format, positional }) {
    const done = `Success! Deregistered plugin (if it was registered): ${positional[1]}`;
    const request = { path: entryPath(positional), ...(version !== undefined && { query: { version } }) };
    return deleteWithUndo(context, readConnection(), { ...request, format, done });
  },
});
