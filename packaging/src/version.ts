/** Rewrites the places that name the current version. Where a text names an earlier release, the number stays. */

/** A version is the current one if it follows one of these beginnings. */
const CURRENT =
  /(\bstrongroom(?:-[a-z]{1,10})?[-_:]|image\.tag=|^version = "|^version: |^appVersion: |^ {2}"version": "|"@strongroom\/[a-z0-9-]{1,30}": "|\bVERSION: string = "|upgrades directly to )(\d{1,4}\.\d{1,4}\.\d{1,4})/gm;
const CURRENT_MINOR = /(\*\*Status: |The current release is )\d{1,4}\.\d{1,4}/g;
const BUILD_DATE = /(\bBUILD_DATE: string = ")\d{4}-\d\d-\d\d/;
const VERSION = /^(?:0|[1-9]\d{0,3})\.(?:0|[1-9]\d{0,3})\.(?:0|[1-9]\d{0,3})$/;
const UNRELEASED = { row: "| [unreleased](#unreleased) |", heading: "\n## Unreleased\n" };

export interface VersionChange {
  readonly from: string;
  readonly to: string;
  /** The day of the release, such as 2030-01-31. */
  readonly day: string;
}

/** Returns the files that change, by path. Throws an error for the user if the release cannot have this version. */
export function withVersion(files: ReadonlyMap<string, string>, change: VersionChange): Map<string, string> {
  const { from, to } = change;
  if (!VERSION.test(to)) throw new Error(`${to} is not a version such as ${from}`);
  if (to.localeCompare(from, "en", { numeric: true }) <= 0) throw new Error(`${to} is not higher than ${from}`);
  const changed = new Map<string, string>();
  for (const [path, text] of files) {
    const rewritten = rewrite(path, text, change);
    if (rewritten !== text) changed.set(path, rewritten);
  }
  return changed;
}

function rewrite(path: string, text: string, { from, to, day }: VersionChange): string {
  if (path === "CHANGELOG.md") return released(text, to);
  if (path === "package-lock.json") return lockWith(text, to);
  // A test or a frozen release names a version as data, or to mean that very release.
  if (path.endsWith(".test.ts") || path.startsWith("test/releases/")) return text;
  return text
    .replaceAll(CURRENT, (all, before: string, version: string) => (version === from ? before + to : all))
    .replaceAll(CURRENT_MINOR, (_, before: string) => before + to.slice(0, to.lastIndexOf(".")))
    .replace(BUILD_DATE, (_, before: string) => before + day);
}

function released(changelog: string, version: string): string {
  if (!changelog.includes(UNRELEASED.row) || !changelog.includes(UNRELEASED.heading))
    throw new Error('CHANGELOG.md needs the section "Unreleased", and its row in the table');
  return changelog
    .replace(UNRELEASED.row, `| [${version}](#${version.replaceAll(".", "")}) |`)
    .replace(UNRELEASED.heading, `\n## ${version}\n`);
}

/** A dependency can have the same version by chance, so the lock file is not rewritten as text. */
function lockWith(text: string, version: string): string {
  const lock = JSON.parse(text, (key, value: unknown) =>
    key.startsWith("@strongroom/") && typeof value === "string" ? version : value,
  ) as { version: string; packages: Record<string, { version?: string }> };
  lock.version = version;
  for (const [path, entry] of Object.entries(lock.packages))
    if (!path.includes("node_modules/")) entry.version = version;
  return `${JSON.stringify(lock, undefined, 2)}\n`;
}
