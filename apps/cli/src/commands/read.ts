import { apiPath } from "../http/api-path.ts";
import { FIELD_FLAG, FORMAT_FLAG } from "../output/format.ts";
import { notFound } from "../output/not-found.ts";
import { printSecret } from "../output/secret-output.ts";
import { type Command, defineApiCommand } from "./common/api-command.ts";
import { queryArguments } from "./common/query-arguments.ts";
import { SNAPSHOT_FLAG, snapshotQuery } from "./common/snapshot-flag.ts";

export const read: Command = defineApiCommand({
  usage: "[options] PATH [K=V…]",
  description: `Reads a path of the server's API. Further arguments become query parameters.

  strongroom read secret/data/app
  strongroom read -field=data secret/data/app version=3`,
  flags: { ...FORMAT_FLAG, ...FIELD_FLAG, ...SNAPSHOT_FLAG },
  positional: { min: 1, max: 64 },
  async run(context, { connect, flags, format, positional }) {
    const [typed = "", ...parameters] = positional;
    const path = apiPath(typed);
    const api = connect();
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
