import { type Command, defineCommand } from "../../command.ts";
import { CONNECTION_FLAGS, connectionFrom } from "../../http/connection.ts";
import { ServerApi } from "../../http/server-api.ts";
import { FORMAT_FLAG } from "../../output/format.ts";
import { print } from "../../output/output.ts";

export const operatorRotate: Command = defineCommand({
  description: `Adds a new encryption key to the cluster's keyring. It encrypts all data that is written from now on; existing data stays encrypted with the older keys. The key shares and the root key do not change; \`operator rekey\` replaces them.

  strongroom operator rotate
  strongroom operator key-status`,
  flags: { ...CONNECTION_FLAGS, ...FORMAT_FLAG },
  async run(context, { flags, format }) {
    const api = new ServerApi(connectionFrom(context, flags));
    await api.call({ method: "PUT", path: "sys/rotate" });
    const data = (await api.get("sys/key-status")).data ?? {};
    return print(context, format, {
      body: data,
      table: () => `Success! New data is encrypted with the key of term ${String(data["term"])}.\n`,
    });
  },
});
