import { FORMAT_FLAG } from "../../output/format.ts";
import { print, table } from "../../output/output.ts";
import { type Command, defineApiCommand } from "../common/api-command.ts";

export const operatorKeyStatus: Command = defineApiCommand({
  description: `Shows the term of the current encryption key, and when it was installed.

  strongroom operator key-status`,
  flags: FORMAT_FLAG,
  async run(context, { connect, format }) {
    const data = (await connect().get("sys/key-status")).data ?? {};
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
