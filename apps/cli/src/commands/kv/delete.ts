import { kvPath, MOUNT_FLAG, versionsFrom } from "../../http/kv-path.ts";
import { FORMAT_FLAG } from "../../output/format.ts";
import { type Command, defineApiCommand } from "../common/api-command.ts";
import { remove } from "./removal.ts";

export const kvDelete: Command = defineApiCommand({
  usage: "[options] PATH",
  description: `Deletes the newest version of a secret, or the given ones. \`kv undelete\` restores them. In a mount without versions (KV 1), the secret is erased for good.

  strongroom kv delete secret/app
  strongroom kv delete -versions=1,2 secret/app`,
  flags: {
    ...MOUNT_FLAG,
    ...FORMAT_FLAG,
    versions: { kind: "list", value: "N[,N…]", help: "Versions to delete.", default: "the newest" },
  },
  async run(context, { connect, flags, format, positional }) {
    const versions = versionsFrom(flags.versions);
    const api = connect();
    const target = await kvPath(api, positional[0] ?? "", flags.mount, versions.length === 0 ? undefined : "versions");
    return remove(context, api, { target, section: versions.length === 0 ? "data" : "delete", versions, format });
  },
});
