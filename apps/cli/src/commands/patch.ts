import { LocalError } from "../errors.ts";
import { apiPath } from "../http/api-path.ts";
import { DATA_FLAGS, givenData } from "../input/data-flags.ts";
import { FIELD_FLAG, FORMAT_FLAG } from "../output/format.ts";
import { printDone } from "../output/output.ts";
import { printSecret } from "../output/secret-output.ts";
import { type Command, defineApiCommand } from "./common/api-command.ts";

export const patch: Command = defineApiCommand({
  usage: "[options] PATH [K=V… | @FILE | -]",
  description: `Changes the given keys at a path of the server's API and keeps the others (JSON merge patch, RFC 7396).

  strongroom patch secret/data/app @patch.json`,
  flags: {
    ...FORMAT_FLAG,
    ...FIELD_FLAG,
    ...DATA_FLAGS,
    force: { kind: "switch", alias: "f", help: "Send a patch without data." },
  },
  positional: { min: 1, max: 1024 },
  async run(context, { connect, flags, format, positional }) {
    const [typed = "", ...data] = positional;
    const path = apiPath(typed);
    if (data.length + flags.ask.length === 0 && !flags.force) {
      throw new LocalError("No data given. Give key=value, @file or -, or -force to patch without data.");
    }
    const body = (await givenData(context, data, flags)) ?? "{}";
    const response = await connect().call({ method: "PATCH", path, body });
    const done = `Success! Data written to: ${path}`;
    if (response.json === undefined) return printDone(context, format, done);
    return printSecret(context, format, response.json, flags.field, `${done}\n`);
  },
});
