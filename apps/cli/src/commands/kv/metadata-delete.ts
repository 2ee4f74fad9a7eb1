import { kvPath, MOUNT_FLAG } from "../../http/kv-path.ts";
import { type Command, defineApiCommand } from "../common/api-command.ts";
import { remove } from "./removal.ts";

export const kvMetadataDelete: Command = defineApiCommand({
  usage: "[options] PATH",
  description:
    "Permanently removes a secret with all its versions and metadata.\n\n  strongroom kv metadata delete secret/app",
  flags: MOUNT_FLAG,
  async run(context, { connect, flags, positional }) {
    const api = connect();
    const target = await kvPath(api, positional[0] ?? "", flags.mount, "versions");
    return remove(context, api, { target, section: "metadata", versions: [], format: "table" });
  },
});
