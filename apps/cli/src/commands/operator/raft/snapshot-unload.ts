import { printDone } from "../../../output/output.ts";
import { type Command, defineApiCommand } from "../../common/api-command.ts";

export const operatorRaftSnapshotUnload: Command = defineApiCommand({
  usage: "[options] SNAPSHOT_ID",
  description: `Removes a loaded snapshot from the cluster. Secrets that were recovered from it stay.

  strongroom list sys/storage/raft/snapshot-load
  strongroom operator raft snapshot unload 2f1c9a52-6c0e-4d0b-9a57-3f5e8a1d7c44`,
  flags: {
    force: { kind: "switch", hasNoEffect: true, help: "Accepted for Vault's scripts. An unload never waits." },
  },
  async run(context, { connect, format, positional }) {
    const [id = ""] = positional;
    await connect().call({ method: "DELETE", path: `sys/storage/raft/snapshot-load/${id}` });
    return printDone(context, format, `Success! Unloaded the snapshot (if it was loaded): ${id}`);
  },
});
