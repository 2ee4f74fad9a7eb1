/** What the tests of `import -complete` share. */
import { Readable } from "node:stream";
import { type Result, run } from "@strongroom/cli/testing";
import { openSnapshot, readArchive, type Snapshot } from "@strongroom/transfer/testing";
import type { RaftPeer } from "../../support/raft-peer.ts";

/** Saves a snapshot, and opens it with the source's shares. The caller closes it. */
export async function openedSnapshot(source: Pick<RaftPeer, "shares" | "snapshot">): Promise<Snapshot> {
  const archive = await readArchive(Readable.from([await source.snapshot()]));
  return openSnapshot(archive, { askShare: async ({ number }) => source.shares[number - 1] ?? "" });
}

/** Runs the command in this process, and types the source's shares. Both servers know the token `root`. */
export function importComplete(
  source: Pick<RaftPeer, "address" | "shares">,
  ours: { readonly address: string },
  ...flags: readonly string[]
): Promise<Result> {
  const environment = { VAULT_ADDR: ours.address, VAULT_TOKEN: "root", VAULT_REMOTE_TOKEN: "root" };
  const shares = [...source.shares];
  return run(["import", "-complete", "-rate=0", ...flags, source.address], {
    environment,
    typed: () => shares.shift() ?? "",
  });
}
