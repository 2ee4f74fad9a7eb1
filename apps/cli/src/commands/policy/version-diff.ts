/** The lines that differ between two versions of a policy. */
import { structuredPatch } from "diff";
import type { ServerApi } from "../../http/server-api.ts";
import type { Printable } from "../../output/output.ts";
import { withoutControls } from "../../output/stream-output.ts";
import { readHistory, readVersion } from "./versions.ts";

/** Without `to`, the comparison is with the last version. */
export async function versionDiff(
  api: ServerApi,
  name: string,
  { from, to: given }: { readonly from: number; readonly to: number | undefined },
): Promise<Printable> {
  const to = given ?? (await readHistory(api, name)).history.version;
  const linesOf = async (version: number): Promise<string> =>
    `${(await readVersion(api, name, version)).text.trimEnd()}\n`;
  const { hunks } = structuredPatch(name, name, await linesOf(from), await linesOf(to), "", "", { context: 3 });
  const changes = hunks.flatMap(({ oldStart, oldLines, newStart, newLines, lines }) => [
    `@@ -${oldStart},${oldLines} +${newStart},${newLines} @@`,
    ...lines,
  ]);
  const lines = changes.length === 0 ? [] : [`--- ${name} version ${from}`, `+++ ${name} version ${to}`, ...changes];
  const shown = lines.map((line) => line.split("\t").map(withoutControls).join("\t"));
  return {
    body: { data: { name, from, to, diff: lines.map((line) => `${line}\n`).join("") } },
    table: () => `${shown.join("\n") || `The versions ${from} and ${to} have the same text.`}\n`,
  };
}
