/** The commands `kv undelete` and `kv destroy`, which differ only in their endpoint. */

import { LocalError } from "../../errors.ts";
import { kvPath, MOUNT_FLAG, versionsFrom } from "../../http/kv-path.ts";
import { FORMAT_FLAG } from "../../output/format.ts";
import { type Command, defineApiCommand } from "../common/api-command.ts";
import { remove } from "./removal.ts";

export const kvUndelete: Command = kvVersionsCommand(
  "undelete",
  "Restores deleted versions of a secret.\n\n  strongroom kv undelete -versions=3 secret/app",
);

export const kvDestroy: Command = kvVersionsCommand(
  "destroy",
  "Permanently removes the data of versions; it cannot be restored.\n\n  strongroom kv destroy -versions=1,2 secret/app",
);

function kvVersionsCommand(section: "undelete" | "destroy", description: string): Command {
  return defineApiCommand({
    usage: "-versions=N[,N…] [options] PATH",
    description,
    flags: {
      ...MOUNT_FLAG,
      ...FORMAT_FLAG,
      versions: { kind: "list", value: "N[,N…]", help: "Versions of the secret. Required." },
    },
    async run(context, { connect, readConnection, flags, format, positional }) {
      const versions = versionsFrom(flags.versions);
      if (versions.length === 0) throw new LocalError("No versions given. Give them, such as -versions=1,2.");
      const target = await kvPath(connect(), positional[0] ?? "", flags.mount, "versions");
      return remove(context, readConnection(), { target, section, versions, format });
    },
  });
}
