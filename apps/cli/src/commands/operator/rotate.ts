import { FORMAT_FLAG } from "../../output/format.ts";
import { print } from "../../output/output.ts";
import { type Command, defineApiCommand } from "../common/api-command.ts";

export const operatorRotate: Command = defineApiCommand({
  description: `Adds a new encryption key to the cluster's keyring. It encrypts all data that is written from now on; existing data stays encrypted with the older keys. The key shares and the root key do not change; \`operator rekey\` replaces them.

  strongroom operator rotate
  strongroom operator key-status`,
  flags: FORMAT_FLAG,
  async run(context, { connect, format }) {
    const api = connect();
    await api.call({ method: "PUT", path: "sys/rotate" });
    const data = (await api.get("sys/key-status")).data ?? {};
    return print(context, format, {
      body: data,
      table: () => `Success! New data is encrypted with the key of term ${String(data["term"])}.\n`,
    });
  },
});
