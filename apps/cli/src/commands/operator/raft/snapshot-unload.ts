import { type Command, defineCommand } from "../../../command.ts";
import { EXIT } from "../../../errors.ts";
import { CONNECTION_FLAGS, connectionFrom } from "../../../http/connection.ts";
import { ServerApi } from "../../../http/server-api.ts";

export const operatorRaftSnapshotUnload: Command = defineCommand({
  usage: "[options] SNAPSHOT_ID",
  description: `Removes a loaded snapshot from the cluster. Secrets that were recovered from it stay.

  strongroom list sys/storage/raft/snapshot-load
  strongroom operator raft snapshot unload 2f1c9a52-6c0e-4d0b-9a57-3f5e8a1d7c44`,
  flags: {
    force: { kind: "switch", help: "Accepted for Vault's scripts. An unload never waits." },
    ...CONNECTION_FLAGS,
  },
  positional: { min: 1, max: 1 },
  async run(context, { flags, positional }) {
    const [id = ""] = positional;
    const api = new ServerApi(connectionFrom(context, flags));
    await api.call({ method: "DELETE", path: `sys/storage/raft/snapshot-load/${id}` });
    context.terminal.out(`Success! Unloaded the snapshot (if it was loaded): ${id}\n`);
    return EXIT.ok;
  },
});
