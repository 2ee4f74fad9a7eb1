import { type Command, defineCommand } from "../../command.ts";
import { EXIT } from "../../errors.ts";
import { CONNECTION_FLAGS, connectionFrom } from "../../http/connection.ts";
import { endpoint, kvPath, MOUNT_FLAG } from "../../http/kv-path.ts";
import { ServerApi } from "../../http/server-api.ts";

export const kvMetadataDelete: Command = defineCommand({
  usage: "[options] PATH",
  description: "Permanently removes a secret with all its versions and metadata.",
  flags: { ...CONNECTION_FLAGS, ...MOUNT_FLAG },
  positional: { min: 1, max: 1 },
  async run(context, { flags, positional }) {
    const api = new ServerApi(connectionFrom(context, flags));
    const path = endpoint(await kvPath(api, positional[0] ?? "", flags.mount, "versions"), "metadata");
    const { json } = await api.call({ method: "DELETE", path });
    for (const warning of json?.warnings ?? []) context.terminal.error(`WARNING! ${warning}\n`);
    context.terminal.out(`Success! Data deleted (if it existed) at: ${path}\n`);
    return EXIT.ok;
  },
});
