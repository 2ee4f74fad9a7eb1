import { apiPath } from "../http/api-path.ts";
import { FIELD_FLAG, FORMAT_FLAG } from "../output/format.ts";
import { printDone } from "../output/output.ts";
import { printSecret } from "../output/secret-output.ts";
import { type Command, defineApiCommand } from "./common/api-command.ts";
import { queryArguments } from "./common/query-arguments.ts";
import { printUndo, UNDO_HELP } from "./common/undo-line.ts";

export const deletePath: Command = defineApiCommand({
  usage: "[options] PATH [K=V…]",
  description: `Deletes the data at a path of the server's API; this succeeds even if there is none. Further arguments become query parameters. ${UNDO_HELP}

  strongroom delete auth/userpass/users/ann`,
  flags: { ...FORMAT_FLAG, ...FIELD_FLAG },
  positional: { min: 1, max: 64 },
  async run(context, { connect, readConnection, flags, format, positional }) {
    const [typed = "", ...parameters] = positional;
    const path = apiPath(typed);
    const request = { method: "DELETE", path, query: await queryArguments(context, parameters) } as const;
    const response = await connect().call(request);
    const done = `Success! Data deleted (if it existed) at: ${path}`;
    const code =
      response.json === undefined
        ? printDone(context, format, done)
        : await printSecret(context, format, response.json, flags.field, `${done}\n`);
    await printUndo(context, readConnection(), { path, response });
    return code;
  },
});
