import { type Command, defineCommand } from "../../command.ts";
import { CONNECTION_FLAGS, connectionFrom } from "../../http/connection.ts";
import { ServerApi } from "../../http/server-api.ts";
import { printDone } from "../../output/output.ts";
import { queryArguments } from "../common/query-arguments.ts";
import { lockEndpoint } from "./endpoints.ts";

export const namespaceUnlock: Command = defineCommand({
  usage: "[options] [PATH]",
  description: `Unlocks a namespace. A token of a parent namespace with the sudo capability needs no key.

  strongroom namespace unlock -unlock-key=- team < key.txt`,
  flags: {
    ...CONNECTION_FLAGS,
    "unlock-key": {
      kind: "string",
      value: "KEY",
      help: "The key from `namespace lock`; - reads it from standard input, @FILE from a file.",
    },
  },
  async run(context, { flags, format, positional }) {
    const api = new ServerApi(connectionFrom(context, flags));
    const given = await queryArguments(context, [`unlock_key=${flags["unlock-key"] ?? ""}`]);
    await api.put(lockEndpoint("unlock", positional[0]), { unlock_key: String(given["unlock_key"]).trim() });
    return printDone(context, format, "Success! Namespace unlocked.");
  },
});
