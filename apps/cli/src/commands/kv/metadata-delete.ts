import { type Command, defineCommand } from "../../command.ts";
import { CONNECTION_FLAGS, connectionFrom } from "../../http/connection.ts";
import { kvPath, MOUNT_FLAG } from "../../http/kv-path.ts";
import { ServerApi } from "../../http/server-api.ts";
import { remove } from "./removal.ts";

export const kvMetadataDelete: Command = defineCommand({
  usage: "[options] PATH",
  description:
    "Permanently removes a secret with all its versions and metadata.\n\n  strongroom kv metadata delete secret/app",
  flags: { ...CONNECTION_FLAGS, ...MOUNT_FLAG },
  async run(context, { flags, positional }) {
    const api = new ServerApi(connectionFrom(context, flags));
    const target = await kvPath(api, positional[0] ?? "", flags.mount, "versions");
    return remove(context, api, { target, section: "metadata", versions: [], format: "table" });
  },
});
