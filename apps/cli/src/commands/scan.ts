import { scan } from "@strongroom/client/commands";
import { apiPath } from "../http/api-path.ts";
import { FORMAT_FLAG } from "../output/format.ts";
import { listNotFound } from "../output/not-found.ts";
import { printKeys } from "../output/output.ts";
import { type Command, defineApiCommand } from "./common/api-command.ts";
import { RANGE_FLAGS } from "./common/range-flags.ts";

export const scanPath: Command = defineApiCommand({
  usage: "[options] PATH",
  description: `Lists all names below a path, including those in subfolders. The token needs the "list" capability on each folder.

  strongroom scan secret/metadata/`,
  flags: { ...FORMAT_FLAG, ...RANGE_FLAGS },
  paths: { PATH: "folder" },
  async run(context, { connect, flags, format, positional }) {
    const path = apiPath(positional[0] ?? "");
    const found = await scan(connect({ isBulk: true }), path, flags);
    if (found.answer.status === 404) return listNotFound(context, format, path, found.answer);
    return printKeys(context, format, found.body);
  },
});
