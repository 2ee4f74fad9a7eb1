import { EXIT } from "../errors.ts";
import { ServerApi } from "../http/server-api.ts";
import { readInputWord } from "../input/text-input.ts";
import { FIELD_FLAG, FORMAT_FLAG } from "../output/format.ts";
import { printSecret } from "../output/secret-output.ts";
import { type Command, defineApiCommand } from "./common/api-command.ts";

export const unwrap: Command = defineApiCommand({
  usage: "[options] [TOKEN | -]",
  description: `Returns the response that a wrapping token holds; this works once. Without an argument the token in use is the wrapping token. \`-\` reads it from standard input, which keeps it out of the process list.

  strongroom unwrap -
  strongroom unwrap -field=secret_id hvs.…`,
  flags: { ...FORMAT_FLAG, ...FIELD_FLAG },
  printsOnce: true,
  async run(context, { flags, format, positional, readConnection }) {
    const connection = readConnection();
    const [given] = positional;
    const wrapping = given === "-" ? await readInputWord(context, "the token") : given;
    const token = wrapping ?? connection.token;
    const api = new ServerApi({ ...connection, token, wrapTtl: undefined });
    const response = await api.call({ method: "PUT", path: "sys/wrapping/unwrap", body: "{}" });
    if (response.json === undefined) {
      context.terminal.out("Success! The wrapped response is empty.\n");
      return EXIT.ok;
    }
    return printSecret(context, format, response.json, flags.field);
  },
});
