/** Reads the list that git gives to a pre-push hook, and finds the commits and tags that the push would send. */
import { LeakScanError } from "../errors.ts";
import { ByteReader, type Chunks } from "./byte-reader.ts";
import type { Repository } from "./git.ts";
import { listHistory, scanHistory } from "./history.ts";
import type { Scan } from "./scan.ts";

/** The local name may be any expression, also one with spaces. */
const UPDATE = / ([\da-f]{40}|[\da-f]{64}) refs\/\S+ ([\da-f]{40}|[\da-f]{64})$/;
const LINE_BYTES_MAX = 4096;
const LIST_BYTES_MAX = 64 * 1024 * 1024;

interface Update {
  readonly local: string;
  readonly remote: string;
}

export interface Push {
  readonly repository: Repository;
  /** The name or the URL to which git pushes. */
  readonly remote: string;
}

/** Scans the data of a pipe. Throws `LeakScanError` for git's list of a push, which would always look clean. */
export async function scanInput(scan: Scan, name: string, chunks: Chunks): Promise<void> {
  const reader = new ByteReader(chunks);
  if ((await updatesIn(reader))?.length)
    throw new LeakScanError(`it is git's list for a pre-push hook; give -pre-push="$1" in place of -`);
  await scan.addPipe(name, reader.rest());
}

/** Scans the push that git's list announces. Throws `LeakScanError`. */
export async function scanPush(scan: Scan, list: Chunks, push: Push): Promise<void> {
  const updates = await updatesIn(new ByteReader(list));
  if (updates === undefined) throw new LeakScanError("it is not the list that git gives to a pre-push hook");
  await scanUpdates(scan, updates, push);
}

/** Returns undefined unless each line is an update of a ref. It consumes nothing. */
async function updatesIn(reader: ByteReader): Promise<readonly Update[] | undefined> {
  const head = (await reader.peek(LINE_BYTES_MAX)).toString();
  if (head === "" || head === "\n") return [];
  const [first = ""] = head.split("\n", 1);
  if (!UPDATE.test(first)) return undefined;
  const list = await reader.peek(LIST_BYTES_MAX);
  if (list.length === LIST_BYTES_MAX) throw new LeakScanError("git's list of refs is too long");
  const updates: Update[] = [];
  for (const line of list.toString().trimEnd().split("\n")) {
    const [, local, remote] = (line.length < LINE_BYTES_MAX && UPDATE.exec(line)) || [];
    if (local === undefined || remote === undefined) return undefined;
    updates.push({ local, remote });
  }
  return updates;
}

async function scanUpdates(scan: Scan, updates: readonly Update[], { repository, remote }: Push): Promise<void> {
  // Either there is nothing to push, or an earlier command of the hook has read the list. Then any local ref may be pushed.
  const local =
    updates.length > 0
      ? updates.map((update) => update.local)
      : await repository.lines(["rev-parse", "--branches", "--tags", "HEAD"]);
  // Zeros stand for a ref that is deleted.
  const tips = local.filter((id) => /[^0]/.test(id));
  if (tips.length === 0) return;
  const remotes = await repository.lines(["remote"]);
  // A forced push may replace commits that were never fetched.
  const replaced = await repository.typesOf(updates.map((update) => update.remote));
  const tracked = remotes.includes(remote)
    ? await repository.lines(["for-each-ref", "--format=%(objectname)", `refs/remotes/${remote}/`])
    : [];
  const known = [...replaced.keys(), ...tracked].map((id) => `^${id}`);
  const history = await listHistory(repository, { revisions: [...tips, ...known] });
  // A new name for commits that the remote has sends nothing.
  if (history.versions.length > 0) await scanHistory(scan, history);
}
