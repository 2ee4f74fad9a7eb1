/** Scans what the next commit would add: the files in git's index, whatever the working copy has. */
import type { Finding, Place } from "../finding.ts";
import type { Change, Repository } from "./git.ts";
import type { Scan } from "./scan.ts";

/** A value that the file had in the last commit is no finding. Throws `LeakScanError`. */
export async function scanStaged(scan: Scan, repository: Repository): Promise<void> {
  const checkout = await repository.output(["rev-parse", "--show-toplevel"]);
  const base = (await repository.head()) ?? (await repository.output(["hash-object", "-t", "tree", "--stdin"]));
  const changes: Change[] = [];
  for await (const entry of repository.differences(["diff-index", "--cached", "--find-renames", base, "--"])) {
    if ("change" in entry && !scan.excludes(entry.change.path)) changes.push(entry.change);
  }
  const placeOf = ({ path }: Change): Place => ({ file: path, portable: path, checkout });
  const suspects: { readonly change: Change; readonly found: readonly Finding[] }[] = [];
  await repository.objects(
    changes.map(({ blob }) => blob),
    async (index, content) => {
      const change = changes[index] as Change;
      if (content === undefined) return scan.omit(change.path, "the repository lacks its content", true);
      const found = await scan.findingsIn(placeOf(change), content.chunks, { largeFile: repository.largeFile });
      if (found.length > 0) suspects.push({ change, found });
      scan.onProgress(changes.length);
    },
  );
  const earlier = await valuesIn(
    scan,
    repository,
    suspects.map(({ change }) => ({ object: change.before, path: change.path })),
  );
  for (const [index, { found }] of suspects.entries()) {
    for (const finding of found)
      if (!earlier[index]?.some(({ valueId }) => valueId === finding.valueId)) scan.findings.push(finding);
  }
}

/** Returns the findings in each object, without adding to the scan's results; undefined for one that is missing. */
export async function valuesIn(
  scan: Scan,
  repository: Repository,
  objects: readonly { readonly object: string | undefined; readonly path: string }[],
): Promise<readonly (readonly Finding[] | undefined)[]> {
  const results: (readonly Finding[] | undefined)[] = [];
  const [scanned, omissions, excluded] = [{ ...scan.scanned }, scan.omissions.length, scan.excluded];
  await repository.objects(
    objects.map(({ object }) => object ?? ""),
    async (index, content) => {
      const place = { file: "", portable: objects[index]?.path ?? "" };
      results[index] = content && (await scan.findingsIn(place, content.chunks, { largeFile: repository.largeFile }));
    },
  );
  Object.assign(scan.scanned, scanned);
  scan.omissions.length = omissions;
  scan.excluded = excluded;
  return results;
}
