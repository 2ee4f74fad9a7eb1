import type { History } from "@strongroom/workflows/responses";
import { FORMAT_FLAG } from "../../output/format.ts";
import { print, table } from "../../output/output.ts";
import { withoutControls } from "../../output/stream-output.ts";
import { type Command, defineApiCommand } from "../common/api-command.ts";
import { readHistory } from "./versions.ts";

export const policyHistory: Command = defineApiCommand({
  usage: "[options] NAME",
  description: `Lists the last 20 texts of a policy, with their authors and times. They are kept for 30 days after the policy is deleted or has expired.

  strongroom policy history app
  strongroom policy diff -from=3 app`,
  flags: FORMAT_FLAG,
  async run(context, { connect, format, positional }) {
    const { body, history } = await readHistory(connect(), positional[0] ?? "");
    return print(context, format, { body, table: () => text(history) });
  },
});

function text({ version: last, versions, expiration, deletion_time: ended, cas_required }: History): string {
  const state = [
    ...(ended === undefined ? ["current"] : [`${ended === expiration ? "expired" : "deleted"} ${ended}`]),
    ...(ended === undefined && expiration !== undefined ? [`expires ${expiration}`] : []),
    ...(last === versions.at(-1)?.version ? [] : [`written again as version ${last}`]),
    ...(cas_required ? ["needs -cas"] : []),
  ];
  const rows = versions.map(({ version, created_time = "unknown", created_by, restored_from }, i) => {
    const notes = [
      ...(restored_from ? [`restores ${restored_from}`] : []),
      ...(i === versions.length - 1 ? state : []),
    ];
    const author = withoutControls(created_by?.actor ?? "unknown");
    return [String(version), created_time, author, created_by?.entity_id ?? "", notes.join("; ")];
  });
  return table(["Version", "Time", "Author", "Entity", "Notes"], rows);
}
