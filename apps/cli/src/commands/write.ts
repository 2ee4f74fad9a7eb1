import { EXIT, LocalError } from "../errors.ts";
import { apiPath } from "../http/api-path.ts";
import { ServerApi } from "../http/server-api.ts";
import { DATA_FLAGS, givenData } from "../input/data-flags.ts";
import { FIELD_FLAG, FORMAT_FLAG } from "../output/format.ts";
import { printDone } from "../output/output.ts";
import { printSecret } from "../output/secret-output.ts";
import { type Command, defineApiCommand } from "./common/api-command.ts";

/** The same default as in Vault's clients. */
const DEFAULT_WRAP_TTL = "5m";

export const write: Command = defineApiCommand({
  usage: "[options] PATH [K=V… | @FILE | -]",
  description: `Writes data to a path of the server's API.

  strongroom write secret/config max_versions=5
  strongroom write secret/data/app @body.json
  strongroom write auth/userpass/users/mia -ask=password
  strongroom write -force sys/step-down`,
  flags: {
    ...FORMAT_FLAG,
    ...FIELD_FLAG,
    ...DATA_FLAGS,
    force: { kind: "switch", alias: "f", help: "Write without data." },
  },
  positional: { min: 1, max: 1024 },
  async run(context, { flags, format, positional, readConnection }) {
    const [typed = "", ...data] = positional;
    const path = apiPath(typed);
    if (data.length + flags.ask.length === 0 && !flags.force) {
      throw new LocalError("No data given. Give key=value, @file or -, or -force to write without data.");
    }
    const body = (await givenData(context, data, flags)) ?? "{}";
    const connection = readConnection();
    // The response of this path is always wrapped; for others that is optional.
    const wrapTtl = connection.wrapTtl ?? (path === "sys/wrapping/wrap" ? DEFAULT_WRAP_TTL : undefined);
    const response = await new ServerApi({ ...connection, wrapTtl }).call({ method: "PUT", path, body });
    const done = `Success! Data written to: ${path}`;
    if (response.json !== undefined) return printSecret(context, format, response.json, flags.field, `${done}\n`);
    return flags.field === undefined ? printDone(context, format, done) : EXIT.ok;
  },
});
