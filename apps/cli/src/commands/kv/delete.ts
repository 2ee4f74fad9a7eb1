import { type Command, defineCommand } from "../../command.ts";
import { CONNECTION_FLAGS, connectionFrom } from "../../http/connection.ts";
import { kvPath, MOUNT_FLAG, versionsFrom } from "../../http/kv-path.ts";
import { ServerApi } from "../../http/server-api.ts";
import { FORMAT_FLAG } from "../../output/format.ts";
import { remove } from "./removal.ts";

export const kvDelete: Command = defineCommand({
  usage: "[options] PATH",
  description: `Deletes the newest version of a secret, or the given ones. \`kv undelete\` restores them. In a mount without versions (KV 1), the secret is erased for good.

  strongroom kv delete secret/app
  strongroom kv delete -versions=1,2 secret/app`,
  flags: {
    ...CONNECTION_FLAGS,
    ...MOUNT_FLAG,
    ...FORMAT_FLAG,
    versions: { kind: "list", value: "N[,N…]", help: "Versions to delete.", default: "the newest" },
  },
  async run(context, { flags, format, positional }) {
    const versions = versionsFrom(flags.versions);
    const api = new ServerApi(connectionFrom(context, flags));
    const target = await kvPath(api, positional[0] ?? "", flags.mount, versions.length === 0 ? undefined : "versions");
    return remove(context, api, { target, section: versions.length === 0 ? "data" : "delete", versions, format });
  },
});
