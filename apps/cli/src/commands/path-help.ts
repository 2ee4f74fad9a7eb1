import { type Command, defineCommand } from "../command.ts";
import { EXIT } from "../errors.ts";
import { apiPath } from "../http/api-path.ts";
import { CONNECTION_FLAGS, connectionFrom } from "../http/connection.ts";
import { ServerApi } from "../http/server-api.ts";
import { FORMAT_FLAG } from "../output/format.ts";
import { display, print } from "../output/output.ts";

export const pathHelp: Command = defineCommand({
  usage: "[options] PATH",
  description: `Shows the server's help for a path of its API: the paths of a mount, or the parameters of one path.

  strongroom path-help secret
  strongroom path-help sys/policies/acl/app`,
  flags: { ...CONNECTION_FLAGS, ...FORMAT_FLAG },
  async run(context, { flags, format, positional }) {
    const path = apiPath(positional[0] ?? "");
    const api = new ServerApi(connectionFrom(context, flags));
    const body = (await api.call({ method: "GET", path, query: { help: "1" } })).json ?? {};
    if (format !== "table") return print(context, format, { body, fields: body });
    context.terminal.out(`${display(body["help"] ?? "").trimEnd()}\n`);
    return EXIT.ok;
  },
});
