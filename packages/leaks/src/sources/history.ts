/**
 * Scans all commits of a repository: each version of each file, and the messages and authors of commits and tags. It reads
 * whole objects and no patches, so merges and files that git calls binary need no special case.
 */
import { join } from "node:path";
import type { Finding, Place } from "../finding.ts";
import { openBase64At } from "../text/decoded-views.ts";
import { ByteReader, type Chunks } from "./byte-reader.ts";
import { formatOf, HEAD_BYTES, mayBeZip } from "./formats.ts";
import type { Repository } from "./git.ts";
import type { Scan } from "./scan.ts";
import { addedBy, type Suspect } from "./staged.ts";
import { isPlainText } from "./survey.ts";
import { zipEndIn } from "./zip-entries.ts";

/** Larger files are streamed, and scanned whole in each version. */
const COMPARED_BYTES_MAX = 8 * 1024 * 1024;
/** The lines around a change that may belong to a new secret. */
const MARGIN_BYTES = 2048;
const COMPARED_BLOCK_BYTES = 1024;
const LINE_FEED = 0x0a;

interface Version {
  readonly object: string;
  readonly commit: string;
  /** The path of a file; for a commit or a tag, a description in parentheses. */
  readonly path: string;
  readonly isFile: boolean;
  /** The object that it replaces. */
  readonly before?: string | undefined;
}

export interface HistoryOptions {
  /** Only these commits, in git's notation, such as `main..HEAD`. */
  readonly range?: string | undefined;
  /** Works like `range`, with the ids of tips, and with `^` before the ids of what is left out. */
  readonly revisions?: readonly string[] | undefined;
  /** Also the commits that only the reflog still has, such as amended ones. */
  readonly reflog?: boolean | undefined;
}

/** The objects of a repository that a scan reads. */
export interface History {
  readonly repository: Repository;
  /** The way from the repository's `folder` to the top of the checkout. */
  readonly prefix: string;
  /** True if the clone lacks commits that belong to the scan. */
  readonly isShallow: boolean;
  readonly commits: number;
  /** The number of commits that were left out because only the reflog has them. */
  readonly abandoned: number;
  /** For a range, the commits outside of it that its own commits build on. */
  readonly bases: readonly string[] | undefined;
  readonly submodules: ReadonlySet<string>;
  /** The versions of one file after another, each from its oldest to its newest. */
  readonly versions: readonly Version[];
}

/** Reports each value once for each file, at the first commit that has it there. Throws `LeakScanError`. */
export async function scanHistory(scan: Scan, history: History): Promise<void> {
  const { repository, prefix, abandoned, bases } = history;
  const { folder, largeFile } = repository;
  const paths = new Set(history.versions.filter(({ isFile }) => isFile).map(({ path }) => path));
  const excluded = new Set([...paths].filter((path) => scan.excludes(path)));
  const versions = history.versions.filter(({ path, isFile }) => !isFile || !excluded.has(path));
  if (history.versions.length === 0)
    scan.omit(folder, `${bases === undefined ? "it" : "the range"} has no commits`, true);
  if (abandoned > 0) {
    scan.omit(folder, `the reflog has amended or abandoned commits (${abandoned}): -reflog scans them too`, false);
  }
  if (history.isShallow) {
    scan.omit(folder, "this is a shallow clone, which lacks older commits: run git fetch --unshallow", true);
  }
  for (const path of history.submodules) {
    if (!scan.excludes(path)) scan.omit(path, "a submodule has a history of its own", false);
  }
  scan.scanned.commits += history.commits;
  const reported = new Set<string>();
  const suspects: (Version & Suspect)[] = [];
  let previous: { readonly path: string; readonly content: Buffer } | undefined;
  const findingsOf = async (
    place: Place,
    { path, isFile }: Version,
    bytes: number,
    chunks: Chunks,
  ): Promise<readonly Finding[]> => {
    if (bytes > COMPARED_BYTES_MAX) return scan.findingsIn(place, chunks);
    const content = await new ByteReader(chunks).read(bytes);
    const isPlain = formatOf(content.subarray(0, HEAD_BYTES)) === "plain" && !mayBeZip(path) && isPlainText(content);
    if (!isPlain || zipEndIn(content.subarray(-HEAD_BYTES)) !== undefined)
      return scan.findingsIn(place, [content], { largeFile });
    const part = isFile && previous?.path === path ? changedRange(previous.content, content) : ([0, bytes] as const);
    previous = { path, content };
    return scan.findingsInText(place, content, part);
  };
  await repository.objects(
    versions.map(({ object }) => object),
    async (index, content) => {
      const version = versions[index] as Version;
      const { path, commit, isFile } = version;
      const place = { file: isFile ? join(folder, prefix, path) : path, portable: path, commit };
      if (content === undefined) return scan.omit(place.file, `the repository lacks its version in ${commit}`, true);
      const found = await findingsOf(place, version, content.bytes, content.chunks);
      const keyOf = ({ portable, valueId }: Finding): string => `${isFile ? portable : commit}\0${valueId}`;
      const added = found.filter((finding) => !reported.has(keyOf(finding)));
      if (added.length > 0) suspects.push({ ...version, found: added });
      for (const finding of found) reported.add(keyOf(finding));
      scan.onProgress(versions.length);
    },
  );
  for (const suspect of suspects) {
    // A range has not added what a merge brings in from outside of it.
    const added = bases && suspect.isFile ? await addedBy(scan, repository, suspect, bases) : suspect.found;
    for (const finding of added) scan.findings.push(finding);
  }
}

/** Lists a history without reading any file, so it can run while the values are fetched. Throws `LeakScanError`. */
export async function listHistory(repository: Repository, options: HistoryOptions = {}): Promise<History> {
  const { reflog, revisions } = options;
  // Hooks and pipelines get zeros as the old commit of a new branch.
  const range = options.range?.replace(/^0{40,64}\.{2,3}(?=.)/, "");
  const isAll = range === undefined && revisions === undefined;
  const [shallow, prefix = ""] = (
    await repository.output(["rev-parse", "--is-shallow-repository", "--show-cdup"])
  ).split("\n");
  const lines = (...args: string[]): Promise<string[]> => repository.lines(args, revisions);
  // Only the newest stash is a ref, and the others are in its log.
  const all = async (): Promise<string[]> => [
    "--all",
    ...(await lines("rev-list", "--walk-reflogs", "refs/stash", "--").catch(() => [])),
  ];
  const chosen = range === undefined ? ["--stdin"] : ["--end-of-options", range, "--"];
  const tips = isAll ? [...(reflog ? ["--reflog"] : []), ...(await all())] : chosen;
  const listed = await lines("rev-list", "--topo-order", "--reverse", "--boundary", ...tips);
  const commits = listed.filter((line) => !line.startsWith("-"));
  const bases = isAll ? undefined : listed.filter((line) => line.startsWith("-")).map((line) => line.slice(1));
  // In a shallow clone, the oldest commits seem to have no parents.
  const isShallow = shallow === "true" && (await lines("rev-list", "--max-parents=0", ...tips)).length > 0;
  const abandoned = isAll && !reflog ? (await lines("rev-list", "--reflog", "--not", ...tips)).length : 0;
  const byPath = new Map<string, Map<string, Version>>();
  const submodules = new Set<string>();
  let commit = "";
  for await (const entry of repository.differences(
    ["diff-tree", "--stdin", "-r", "-m", "--root", isAll ? "--no-renames" : "--find-renames"],
    commits,
  )) {
    if ("commit" in entry) commit = entry.commit;
    else if ("submodule" in entry) submodules.add(entry.submodule);
    else {
      const { path, blob, before } = entry.change;
      const ofFile = byPath.getOrInsertComputed(path, () => new Map());
      if (!ofFile.has(blob)) ofFile.set(blob, { object: blob, commit, path, isFile: true, before });
    }
  }
  const named =
    revisions ??
    (await (range === undefined ? lines("for-each-ref", "--format=%(objectname)") : lines("rev-parse", ...chosen)));
  const ids = new Set(named);
  const wanted = [...ids].filter((id) => /^[\da-f]+$/.test(id) && !ids.has(`^${id}`));
  const versions = [
    ...[...byPath.values()].flatMap((ofFile) => [...ofFile.values()]),
    ...commits.map((object) => ({ object, commit: object, path: "(commit message or author)", isFile: false })),
    ...(await outsideOfCommits(repository, wanted)),
  ];
  return { repository, prefix, isShallow, commits: commits.length, abandoned, bases, submodules, versions };
}

/** Returns the tags among these objects and behind them, and the files that they name without a commit. */
async function outsideOfCommits(repository: Repository, ids: readonly string[]): Promise<readonly Version[]> {
  const versions: Version[] = [];
  const tags: string[] = [];
  for (const [object, type] of await repository.typesOf(ids)) {
    if (type === "tag") tags.push(object);
    if (type === "blob") versions.push({ object, commit: object, path: "(tagged file)", isFile: false });
    if (type !== "tree") continue;
    for (const entry of (await repository.output(["ls-tree", "-r", "-z", "--full-tree", object])).split("\0")) {
      const [, blob, path] = /^\d+ blob ([\da-f]+)\t(.*)/s.exec(entry) ?? [];
      if (blob !== undefined && path !== undefined) versions.push({ object: blob, commit: object, path, isFile: true });
    }
  }
  if (tags.length === 0) return versions;
  const targets: string[] = [];
  await repository.objects(tags, async (_, content) => {
    const firstLine = await new ByteReader(content?.chunks ?? []).until(LINE_FEED);
    targets.push(firstLine?.slice("object ".length) ?? "");
  });
  const messages = tags.map((object) => ({ object, commit: object, path: "(tag message or tagger)", isFile: false }));
  return [...versions, ...messages, ...(await outsideOfCommits(repository, targets))];
}

/** Returns the whole lines of `after` outside of which it equals `before`, with a margin. The rest was scanned before. */
function changedRange(before: Buffer, after: Buffer): readonly [start: number, end: number] {
  const block = COMPARED_BLOCK_BYTES;
  const length = Math.min(before.length, after.length);
  const isEqual = (inBefore: number, inAfter: number): boolean =>
    before.compare(after, inAfter, inAfter + block, inBefore, inBefore + block) === 0;
  let [head, tail] = [0, 0];
  while (head + block <= length && isEqual(head, head)) head += block;
  while (head + tail + block <= length && isEqual(before.length - tail - block, after.length - tail - block))
    tail += block;
  const lineAt = (offset: number): number => (offset <= 0 ? 0 : after.lastIndexOf(LINE_FEED, offset) + 1);
  const start = lineAt(head - MARGIN_BYTES);
  const end = after.indexOf(LINE_FEED, after.length - tail + MARGIN_BYTES);
  // Wrapped base64 is decoded from its first line to its last.
  const isOpen = end < 0 || openBase64At(after.subarray(0, end)) !== undefined;
  const open = openBase64At(after.subarray(0, start));
  return [open === undefined ? start : lineAt(open), isOpen ? after.length : end];
}
