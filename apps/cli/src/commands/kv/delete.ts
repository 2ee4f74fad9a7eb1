import { LocalError } from "../../errors.ts";
import { kvPath, MOUNT_FLAG, versionsFrom } from "../../http/kv-path.ts";
import { FORMAT_FLAG } from "../../output/format.ts";
import { type Command, defineApiCommand } from "../common/api-command.ts";
import { UNDO_HELP } from "../common/undo-line.ts";
import { deleteRecursively } from "./delete-folder.ts";
import { remove } from "./removal.ts";

export const kvDelete: Command = defineApiCommand({
  usage: "[options] PATH",
  description: `Deletes the newest version of a secret, or the given ones. It prints the \`kv undelete\` that restores them. In a mount without versions (KV 1), it deletes the whole secret. ${UNDO_HELP}

With -recursive it shows a plan, and then moves all secrets of a folder to the trash, with all their versions. It also ends the shares of the folder's viewers and editors. A protected folder stays protected. A secret that is refused does not stop the others: it is named, the shares stay, and the exit code is 2. -plan names the same refusals, with that exit code.

  strongroom kv delete secret/app
  strongroom kv delete -versions=1,2 secret/app
  strongroom kv delete -recursive secret/shop/`,
  flags: {
    ...MOUNT_FLAG,
    ...FORMAT_FLAG,
    versions: { kind: "list", value: "N[,N…]", help: "Versions to delete.", default: "the newest" },
    recursive: { kind: "switch", help: "Delete the folder PATH with its subfolders and shares." },
    plan: { kind: "switch", help: "With -recursive: show the plan, and change nothing." },
    yes: { kind: "switch", help: "With -recursive: do not ask." },
  },
  async run(context, { connect, readConnection, flags, format, positional }) {
    const versions = versionsFrom(flags.versions);
    if (flags.recursive) {
      if (versions.length > 0) throw new LocalError("-recursive deletes whole secrets, so it takes no -versions.");
      return deleteRecursively(context, readConnection(), { ...flags, path: positional[0] ?? "", format });
    }
    if (flags.plan) throw new LocalError("-plan needs -recursive. Nothing was changed.");
    const target = await kvPath(
      connect(),
      positional[0] ?? "",
      flags.mount,
      versions.length === 0 ? undefined : "versions",
    );
    return remove(context, readConnection(), {
      target,
      section: versions.length === 0 ? "data" : "delete",
      versions,
      format,
    });
  },
});
