import { EXIT, LocalError } from "../../../errors.ts";
import type { Terminal } from "../../../input/terminal.ts";
import { FORMAT_FLAG } from "../../../output/format.ts";
import { keyValueTable, print } from "../../../output/output.ts";
import { type Command, defineApiCommand } from "../../common/api-command.ts";
import { saveSnapshot, saveStoppedNode, snapshotFacts, snapshotTarget } from "./snapshot-file.ts";

const MEBIBYTE = 1024 * 1024;

export const operatorRaftSnapshotSave: Command = defineApiCommand({
  usage: "[options] (FILE | -)",
  description: `Saves the cluster's whole state to FILE while the cluster keeps working. The snapshot contains every write that was acknowledged before. Names and values stay encrypted and can be read only with the current key shares, or with the current version of the key service's key. Keep these as long as the snapshot, in a different place. FILE appears once the snapshot is complete and its checksums are verified.

FILE can also be a pipe or a device, and - is standard output. These receive the data as it arrives, so use it only if the exit code is 0.

With -data-dir the snapshot comes from the data of a stopped node on this machine, including all entries of its log, and no server is contacted. This is for a cluster that has lost its quorum. Such a file has no signature, because no key is available.

  strongroom operator raft snapshot save backup.snap
  strongroom operator raft snapshot save - | gpg -e -r backup > backup.gpg
  strongroom operator raft snapshot save -data-dir=/srv/node-2 survivor.snap`,
  flags: {
    "data-dir": { kind: "string", value: "DIR", help: "Data directory of a stopped node on this machine." },
    ...FORMAT_FLAG,
  },
  async run(context, { connect, flags, format, positional }) {
    const [file = ""] = positional;
    const { terminal } = context;
    const target = snapshotTarget(file);
    if (target.kind === "stdout" && terminal.interactive) {
      throw new LocalError("Standard output is a terminal. Redirect it, or give a file.");
    }
    const progress = new Progress(terminal);
    const take = (stream: AsyncIterable<Uint8Array>) =>
      saveSnapshot(progress.of(stream), target, (bytes) => terminal.outBytes(bytes));
    const { "data-dir": directory } = flags;
    const request = { method: "GET", path: "sys/storage/raft/snapshot" } as const;
    const saved =
      directory === undefined
        ? await take(await connect().download(request))
        : await saveStoppedNode(directory, target, take);
    progress.end();
    if (target.kind === "stdout") return EXIT.ok;
    const facts = snapshotFacts(saved);
    return print(context, format, {
      body: facts,
      table: () => `Saved: ${file}\n\n${keyValueTable(facts)}`,
    });
  },
});

/** Shows the amount of received data on a terminal. */
class Progress {
  readonly #terminal: Terminal;
  #shown = 0;

  constructor(terminal: Terminal) {
    this.#terminal = terminal;
  }

  async *of(stream: AsyncIterable<Uint8Array>): AsyncIterable<Uint8Array> {
    let arrived = 0;
    for await (const bytes of stream) {
      yield bytes;
      arrived += bytes.length;
      if (!this.#terminal.interactive || arrived - this.#shown < MEBIBYTE) continue;
      this.#shown = arrived;
      this.#terminal.error(`\r${(arrived / MEBIBYTE).toFixed(0)} MiB`);
    }
  }

  end(): void {
    if (this.#shown > 0) this.#terminal.error("\r");
  }
}
