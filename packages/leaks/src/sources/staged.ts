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
    if ("change" in entry) changes.push(entry.change);
  }
  const placeOf = ({ path }: Change): Place => ({ file: path, portable: path, checkout });
  const suspects: { readonly change: Change; readonly found: readonly Finding[] }[] = [];
  await repository.objects(
    changes.map(({ blob }) => blob),
    async (index, content) => {
      const change = changes[index] as Change;
      if (content === undefined) return scan.omit(change.path, "the repository lacks its content", true);
      const found = await scan.findingsIn(placeOf(change), content.chunks);
      if (found.length > 0) suspects.push({ change, found });
      scan.onProgress(changes.length);
    },
  );
  const earlier = await valuesIn(
    scan,
    repository,
    suspects.map(({ change }) => change.before),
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
  objects: readonly (string | undefined)[],
): Promise<readonly (readonly Finding[] | undefined)[]> {
  const results: (readonly Finding[] | undefined)[] = [];
  const [scanned, omissions] = [{ ...scan.scanned }, scan.omissions.length];
  await repository.objects(
    objects.map((object) => object ?? ""),
    async (index, content) => {
      results[index] = content && (await scan.findingsIn({ file: "", portable: "" }, content.chunks));
    },
  );
  Object.assign(scan.scanned, scanned);
  scan.omissions.length = omissions;
  return results;
}
