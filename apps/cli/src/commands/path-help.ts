import { EXIT } from "../errors.ts";
import { apiPath } from "../http/api-path.ts";
import { FORMAT_FLAG } from "../output/format.ts";
import { display, print } from "../output/output.ts";
import { type Command, defineApiCommand } from "./common/api-command.ts";

export const pathHelp: Command = defineApiCommand({
  usage: "[options] PATH",
  description: `Shows the server's help for a path of its API: the paths of a mount, or the parameters of one path.

  strongroom path-help secret
  strongroom path-help sys/policies/acl/app`,
  flags: FORMAT_FLAG,
  async run(context, { connect, format, positional }) {
    const path = apiPath(positional[0] ?? "");
    const body = (await connect().call({ method: "GET", path, query: { help: "1" } })).json ?? {};
    if (format !== "table") return print(context, format, { body, fields: body });
    context.terminal.out(`${display(body["help"] ?? "").trimEnd()}\n`);
    return EXIT.ok;
  },
});
