import { scan } from "@strongroom/client/commands";
import { type Command, defineCommand } from "../../command.ts";
import { CONNECTION_FLAGS, connectionFrom } from "../../http/connection.ts";
import { endpoint, kvPath, MOUNT_FLAG } from "../../http/kv-path.ts";
import { ServerApi } from "../../http/server-api.ts";
import { FORMAT_FLAG } from "../../output/format.ts";
import { listNotFound } from "../../output/not-found.ts";
import { printKeys } from "../../output/output.ts";

export const kvScan: Command = defineCommand({
  usage: "[options] PATH",
  description: `Lists all secrets below a path, including those in subfolders. The token needs the "list" capability on each folder.

  strongroom kv scan secret/
  strongroom kv scan -mount=secret team/`,
  flags: { ...CONNECTION_FLAGS, ...FORMAT_FLAG, ...MOUNT_FLAG },
  positional: { min: 0, max: 1 },
  async run(context, { flags, format, positional }) {
    const api = new ServerApi(connectionFrom(context, flags));
    const path = endpoint(await kvPath(api, positional[0] ?? "", flags.mount), "metadata");
    const found = await scan(api, path);
    if (found.answer.status === 404) return listNotFound(context, format, path, found.answer);
    return printKeys(context, format, found.body);
  },
});
