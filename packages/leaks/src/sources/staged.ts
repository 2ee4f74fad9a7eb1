/** Scans what the next commit would add: the files in git's index, whatever the working copy has. */
import type { Finding, Place } from "../finding.ts";
import type { Change, Repository } from "./git.ts";
import type { Scan } from "./scan.ts";

/** A version of a file with its findings, which an earlier version may have had too. */
export interface Suspect {
  readonly path: string;
  /** The object that it replaces. */
  readonly before?: string | undefined;
  readonly found: readonly Finding[];
}

/** A value that the file had in the last commit, or in one that is being merged, is no finding. Throws `LeakScanError`. */
export async function scanStaged(scan: Scan, repository: Repository): Promise<void> {
  const checkout = await repository.output(["rev-parse", "--show-toplevel"]);
  const base = (await repository.head()) ?? (await repository.output(["hash-object", "-t", "tree", "--stdin"]));
  const changes: Change[] = [];
  for await (const entry of repository.differences(["diff-index", "--cached", "--find-renames", base, "--"])) {
    if ("change" in entry && !scan.excludes(entry.change.path)) changes.push(entry.change);
  }
  const placeOf = ({ path }: Change): Place => ({ file: path, portable: path, checkout });
  const suspects: Suspect[] = [];
  await repository.objects(
    changes.map(({ blob }) => blob),
    async (index, content) => {
      const change = changes[index] as Change;
      if (content === undefined) return scan.omit(change.path, "the repository lacks its content", true);
      const found = await scan.findingsIn(placeOf(change), content.chunks, { largeFile: repository.largeFile });
      if (found.length > 0) suspects.push({ ...change, found });
      scan.onProgress(changes.length);
    },
  );
  const merged = await repository.output(["rev-parse", "--verify", "--quiet", "MERGE_HEAD"]).catch(() => undefined);
  for (const suspect of suspects) {
    for (const finding of await addedBy(scan, repository, suspect, merged ? [merged] : [])) scan.findings.push(finding);
  }
}

/** Returns the findings whose values the file had neither before its change, nor in one of the commits `bases`. */
export async function addedBy(
  scan: Scan,
  repository: Repository,
  { path, before, found }: Suspect,
  bases: readonly string[],
): Promise<readonly Finding[]> {
  const objects = [before ?? "", ...(path.includes("\n") ? [] : bases.map((base) => `${base}:${path}`))];
  const earlier = await valuesIn(scan, repository, path, objects);
  const known = new Set(earlier.flatMap((each) => each ?? []).map(({ valueId }) => valueId));
  return found.filter(({ valueId }) => !known.has(valueId));
}

/** Returns the findings in each version of a file, without adding to the scan's results; undefined for one that is missing. */
export async function valuesIn(
  scan: Scan,
  repository: Repository,
  path: string,
  objects: readonly string[],
): Promise<readonly (readonly Finding[] | undefined)[]> {
  const results: (readonly Finding[] | undefined)[] = [];
  const [scanned, omissions, excluded] = [{ ...scan.scanned }, scan.omissions.length, scan.excluded];
  await repository.objects(objects, async (index, content) => {
    const place = { file: "", portable: path };
    results[index] = content && (await scan.findingsIn(place, content.chunks, { largeFile: repository.largeFile }));
  });
  Object.assign(scan.scanned, scanned);
  scan.omissions.length = omissions;
  scan.excluded = excluded;
  return results;
}
