import { scan } from "@strongroom/client/commands";
import { endpoint, kvPath, MOUNT_FLAG } from "../../http/kv-path.ts";
import { FORMAT_FLAG } from "../../output/format.ts";
import { listNotFound } from "../../output/not-found.ts";
import { printKeys } from "../../output/output.ts";
import { type Command, defineApiCommand } from "../common/api-command.ts";

export const kvScan: Command = defineApiCommand({
  usage: "[options] PATH",
  description: `Lists all secrets below a path, including those in subfolders. The token needs the "list" capability on each folder.

  strongroom kv scan secret/
  strongroom kv scan -mount=secret team/`,
  flags: { ...FORMAT_FLAG, ...MOUNT_FLAG },
  positional: { min: 0, max: 1 },
  paths: { PATH: "folder" },
  async run(context, { connect, flags, format, positional }) {
    const api = connect({ isBulk: true });
    const path = endpoint(await kvPath(api, positional[0] ?? "", flags.mount), "metadata");
    const found = await scan(api, path);
    if (found.answer.status === 404) return listNotFound(context, format, path, found.answer);
    return printKeys(context, format, found.body);
  },
});
