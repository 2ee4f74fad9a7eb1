import { kvPath, MOUNT_FLAG } from "../../http/kv-path.ts";
import { type Command, defineApiCommand } from "../common/api-command.ts";
import { UNDO_HELP } from "../common/undo-line.ts";
import { remove } from "./removal.ts";

export const kvMetadataDelete: Command = defineApiCommand({
  usage: "[options] PATH",
  description: `Deletes a secret with all its versions and metadata. ${UNDO_HELP}

  strongroom kv metadata delete secret/app`,
  flags: MOUNT_FLAG,
  async run(context, { connect, readConnection, flags, positional }) {
    const target = await kvPath(connect(), positional[0] ?? "", flags.mount, "versions");
    return remove(context, readConnection(), { target, section: "metadata", versions: [], format: "table" });
  },
});
