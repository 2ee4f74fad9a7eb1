/** The files in which a work tree differs from a commit. */

import { git, UsageError } from "../repository.ts";

export interface Change {
  readonly base: string;
  /** They include new and deleted files, and both names of a moved one. */
  readonly files: readonly string[];
}

/** Without `since`, takes the first of these that differs from the work tree: main's upstream, HEAD, its parent. */
export function changeOf(root: string, since?: string): Change {
  const bases = since === undefined ? ["main@{upstream}", "HEAD", "HEAD~"] : [since];
  const changes = bases.flatMap((name) => {
    const base = commonAncestor(root, name);
    if (base === undefined) return [];
    const names =
      git(root, "diff", "-z", "--name-only", "--no-renames", base, "--") +
      git(root, "ls-files", "-z", "--others", "--exclude-standard");
    return { base, files: names.split("\0").slice(0, -1).sort() };
  });
  const change = changes.find(({ files }) => files.length > 0) ?? changes[0];
  if (change === undefined) throw new UsageError(`"${since ?? "HEAD"}" is not a commit of this history`);
  return change;
}

function commonAncestor(root: string, name: string): string | undefined {
  try {
    return git(root, "merge-base", "--end-of-options", name, "HEAD").trim();
  } catch {
    return undefined;
  }
}
