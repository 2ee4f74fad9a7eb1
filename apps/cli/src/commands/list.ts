import { type Command, defineCommand } from "../command.ts";
import { apiPath } from "../http/api-path.ts";
import { CONNECTION_FLAGS, connectionFrom } from "../http/connection.ts";
import { ServerApi } from "../http/server-api.ts";
import { FORMAT_FLAG } from "../output/format.ts";
import { listNotFound } from "../output/not-found.ts";
import { printDetailedKeys, printKeys } from "../output/output.ts";
import { RANGE_FLAGS } from "./common/range-flags.ts";
import { SNAPSHOT_FLAG, snapshotQuery } from "./common/snapshot-flag.ts";

export const list: Command = defineCommand({
  usage: "[options] PATH",
  description: `Lists the names below a path; names of folders end in "/".

  strongroom list secret/metadata/`,
  flags: {
    ...CONNECTION_FLAGS,
    ...FORMAT_FLAG,
    ...RANGE_FLAGS,
    ...SNAPSHOT_FLAG,
    detailed: {
      kind: "switch",
      help: "Show the details that the server returns for each name; with json or yaml, the whole response.",
    },
  },
  async run(context, { flags, format, positional }) {
    const path = apiPath(positional[0] ?? "");
    const { after, limit } = flags;
    const query = {
      ...snapshotQuery(flags),
      ...(after !== undefined && { after }),
      ...(limit !== undefined && { limit: String(limit) }),
    };
    const api = new ServerApi({ ...connectionFrom(context, flags), wrapsReads: true });
    const response = await api.call({ method: "LIST", path, query }, [404]);
    if (response.status === 404) return listNotFound(context, format, path, response);
    const body = response.json ?? {};
    return flags.detailed ? printDetailedKeys(context, format, body) : printKeys(context, format, body);
  },
});
