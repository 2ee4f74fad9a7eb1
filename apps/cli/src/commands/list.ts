import { apiPath } from "../http/api-path.ts";
import { FORMAT_FLAG } from "../output/format.ts";
import { listNotFound } from "../output/not-found.ts";
import { printDetailedKeys, printKeys } from "../output/output.ts";
import { type Command, defineApiCommand } from "./common/api-command.ts";
import { RANGE_FLAGS } from "./common/range-flags.ts";
import { SNAPSHOT_FLAG, snapshotQuery } from "./common/snapshot-flag.ts";

export const list: Command = defineApiCommand({
  usage: "[options] PATH",
  description: `Lists the names below a path; names of folders end in "/".

  strongroom list secret/metadata/`,
  flags: {
    ...FORMAT_FLAG,
    ...RANGE_FLAGS,
    ...SNAPSHOT_FLAG,
    detailed: {
      kind: "switch",
      help: "Show the details that the server returns for each name; with json or yaml, the whole response.",
    },
  },
  paths: { PATH: "folder" },
  async run(context, { connect, flags, format, positional }) {
    const path = apiPath(positional[0] ?? "");
    const { after, limit } = flags;
    const query = {
      ...snapshotQuery(flags),
      // Some lists apply `after` only together with a limit, and 0 means all names.
      ...(after !== undefined && { after, limit: "0" }),
      ...(limit !== undefined && { limit: String(limit) }),
    };
    const api = connect({ wrapsReads: true });
    const response = await api.call({ method: "LIST", path, query }, [404]);
    if (response.status === 404) return listNotFound(context, format, path, response);
    const body = response.json ?? {};
    return flags.detailed ? printDetailedKeys(context, format, body) : printKeys(context, format, body);
  },
});
