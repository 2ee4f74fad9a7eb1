import { abandonRestore, requireRestorable } from "@strongroom/cluster";
import { requireLinux } from "@strongroom/os";
import { type Command, defineCommand } from "../../../command.ts";
import { LocalError } from "../../../errors.ts";
import { unsupported } from "../../../input/flags.ts";
import { FORMAT_FLAG } from "../../../output/format.ts";
import { keyValueTable, print } from "../../../output/output.ts";
import { HOLD_FLAG } from "./hold-flag.ts";
import { RECONCILE_NEXT, RELEASE_NEXT } from "./hold-tasks-text.ts";
import { InterruptibleWriter } from "./interruptible-writer.ts";
import { MOMENT_FLAGS, RESTORE_SOURCE_HELP, readRestoreSource, replayFacts, restoreSource } from "./restore-source.ts";
import { sealFacts, snapshotFacts } from "./snapshot-file.ts";
import { BUCKET_FLAGS } from "./snapshot-source.ts";

const OFFLINE_ONLY =
  "No data directory given. A restore does not change a running cluster: it works offline and creates a new cluster. Stop all nodes, then run this command with -data-dir=DIR on the first node's machine, where DIR is missing or empty. See -help.";

const TEMPORARY_CA =
  "If the listener has no certificate files, the node uses a temporary CA until it is unsealed: connect with -ca-fingerprint and the fingerprint that it prints at its start. Afterwards it has the old cluster's HTTPS CA again, which clients already trust.";

export const operatorRaftSnapshotRestore: Command = defineCommand({
  usage: "[options] -data-dir=DIR SOURCE",
  description: `Creates the data directory of a new cluster's first node from SOURCE, a folder of backups or the file of a snapshot, and prints the restored moment. Run it on that node's machine; it contacts no server. DIR must be missing or empty. If root runs the command, the files get the owner of DIR, or of the directory above a missing one.

${RESTORE_SOURCE_HELP}

Then start the server with DIR, unseal it with the key shares or the key service's key of that moment, and let the other nodes join with empty directories. Never start nodes of the old cluster again: the new cluster does not accept them.

  strongroom operator raft snapshot restore -data-dir=/srv/node-0 backup.snap
  strongroom operator raft snapshot restore -data-dir=/srv/node-0 \\
    -until=2026-01-02T14:02:30Z s3://backups/strongroom/`,
  flags: {
    "data-dir": {
      kind: "string",
      value: "DIR",
      help: "The new data directory: `path` in the server's configuration. Required.",
    },
    "accept-unsigned": {
      kind: "switch",
      help: "Accept a snapshot without a signature, such as one from a stopped node. Use it only if you trust where the file comes from.",
    },
    ...HOLD_FLAG,
    ...MOMENT_FLAGS,
    ...BUCKET_FLAGS,
    ...FORMAT_FLAG,
    ...unsupported(
      ["force"],
      "a snapshot is restored into a new data directory, not into a running cluster. See -help.",
    ),
  },
  paths: { SOURCE: "other" },
  async run(context, { flags, format, positional }) {
    const [file = ""] = positional;
    const { "data-dir": dataDirectory, "accept-unsigned": acceptUnsigned } = flags;
    if (dataDirectory === undefined) throw new LocalError(OFFLINE_ONLY);
    // A replay can take minutes.
    requireRestorable(dataDirectory);
    await using source = await restoreSource(context, file, flags, dataDirectory);
    const { open, replay, moment, unaccounted } = source;
    // Report an unreadable file first.
    const { sealRecord } = await readRestoreSource(source);
    const seal = sealRecord && sealFacts(sealRecord);
    requireLinux("A restore into a data directory");
    const { restoreDataDirectory } = await import("@strongroom/server/offline");
    using writer = new InterruptibleWriter(() => abandonRestore(dataDirectory, { replacesEmptyNode: false }));
    const restored = await writer.run((signal) =>
      restoreDataDirectory({
        dataDirectory,
        open: () => untilAborted(open(), signal),
        replay,
        moment,
        acceptUnsigned,
      }),
    );
    const { index, log_time, rows, signed } = snapshotFacts(restored);
    const facts = {
      cluster_id: restored.clusterId,
      node_id: String(restored.nodeId),
      index,
      log_time,
      rows,
      signed,
      ...replayFacts(source),
      held: true,
      ...seal,
    };
    const next =
      seal?.["seal_key"] === undefined
        ? "Start the server with this directory, and unseal it with the key shares that were valid at that moment."
        : "Start the server with this directory and the seal above. It unseals itself if that key is still available.";
    const time = moment === undefined ? log_time : new Date(moment.atMs).toISOString();
    const reconcile = [unaccounted ?? [], RECONCILE_NEXT].flat().join(" ");
    return print(context, format, {
      body: facts,
      table: () =>
        `Restored: ${dataDirectory}\n\n${keyValueTable(facts)}\nIt has the state of ${time}. ${next}\n\n${TEMPORARY_CA}\n\n${reconcile}\n${RELEASE_NEXT}\n`,
    });
  },
});

async function* untilAborted(chunks: AsyncIterable<Uint8Array>, signal: AbortSignal): AsyncGenerator<Uint8Array> {
  for await (const chunk of chunks) {
    signal.throwIfAborted();
    yield chunk;
  }
}
