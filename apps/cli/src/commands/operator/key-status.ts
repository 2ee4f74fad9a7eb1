import { type Command, defineCommand } from "../../command.ts";
import { CONNECTION_FLAGS, connectionFrom } from "../../http/connection.ts";
import { ServerApi } from "../../http/server-api.ts";
import { FORMAT_FLAG } from "../../output/format.ts";
import { print, table } from "../../output/output.ts";

export const operatorKeyStatus: Command = defineCommand({
  description: `Shows the term of the current encryption key, and when it was installed.

  strongroom operator key-status`,
  flags: { ...CONNECTION_FLAGS, ...FORMAT_FLAG },
  async run(context, { flags, format }) {
    const data = (await new ServerApi(connectionFrom(context, flags)).get("sys/key-status")).data ?? {};
    const rows = [
      ["Key Term", String(data["term"])],
      ["Install Time", String(data["install_time"])],
    ];
    return print(context, format, {
      body: data,
      table: () => table(["Key", "Value"], rows),
    });
  },
});
