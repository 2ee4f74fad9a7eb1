import { printDone } from "../../output/output.ts";
import { type Command, defineApiCommand } from "../common/api-command.ts";
import { queryArguments } from "../common/query-arguments.ts";
import { lockEndpoint } from "./endpoints.ts";

export const namespaceUnlock: Command = defineApiCommand({
  usage: "[options] [PATH]",
  description: `Unlocks a namespace. A token of a parent namespace with the sudo capability needs no key.

  strongroom namespace unlock -unlock-key=- team < key.txt`,
  flags: {
    "unlock-key": {
      kind: "string",
      value: "KEY",
      help: "The key from `namespace lock`; - reads it from standard input, @FILE from a file.",
    },
  },
  async run(context, { connect, flags, format, positional }) {
    const api = connect();
    const given = await queryArguments(context, [`unlock_key=${flags["unlock-key"] ?? ""}`]);
    await api.put(lockEndpoint("unlock", positional[0]), { unlock_key: String(given["unlock_key"]).trim() });
    return printDone(context, format, "Success! Namespace unlocked.");
  },
});
