import { type Command, defineCommand } from "../command.ts";
import { apiPath } from "../http/api-path.ts";
import { CONNECTION_FLAGS, connectionFrom } from "../http/connection.ts";
import { ServerApi } from "../http/server-api.ts";
import { FIELD_FLAG, FORMAT_FLAG } from "../output/format.ts";
import { notFound } from "../output/not-found.ts";
import { printSecret } from "../output/secret-output.ts";
import { queryArguments } from "./common/query-arguments.ts";
import { SNAPSHOT_FLAG, snapshotQuery } from "./common/snapshot-flag.ts";

export const read: Command = defineCommand({
  usage: "[options] PATH [K=V…]",
  description: `Reads a path of the server's API. Further arguments become query parameters.

  strongroom read secret/data/app
  strongroom read -field=data secret/data/app version=3`,
  flags: { ...CONNECTION_FLAGS, ...FORMAT_FLAG, ...FIELD_FLAG, ...SNAPSHOT_FLAG },
  positional: { min: 1, max: 64 },
  async run(context, { flags, format, positional }) {
    const [typed = "", ...parameters] = positional;
    const path = apiPath(typed);
    const api = new ServerApi(connectionFrom(context, flags));
    const raw = format === "raw" && flags.field === undefined;
    const query = { ...(await queryArguments(context, parameters)), ...snapshotQuery(flags) };
    const request = { method: "GET", path, query, anyContent: raw } as const;
    const response = await api.call(request, [404]);
    if (response.status === 404 && response.json?.data == null) throw notFound(path, response);
    if (raw) {
      context.terminal.out(response.text);
      return 0;
    }
    const body = response.json ?? {};
    return printSecret(context, format, body, flags.field);
  },
});
