import { FORMAT_FLAG } from "../../output/format.ts";
import { withMemberState } from "../../output/member-state.ts";
import { print, table } from "../../output/output.ts";
import { type Command, defineApiCommand } from "../common/api-command.ts";

type OverviewNode = {
  readonly name: string;
  readonly leader: boolean;
  readonly voter: boolean;
  readonly vitals: { version: string; disk_free_bytes: number; responses: number; failures: number } | null;
};

const HEADER = ["Node", "Role", "Version", "Free Disk", "Responses", "Failures"];

export const operatorOverview: Command = defineApiCommand({
  description: `Shows each node's role, version, free disk space, seal and lag, and how many responses and server failures it has had since its start. The token needs read on sys/overview.

  strongroom operator overview`,
  flags: FORMAT_FLAG,
  async run(context, { connect, format }) {
    const body = await connect().get("sys/overview");
    const { nodes = [] } = (body.data ?? {}) as { readonly nodes?: readonly OverviewNode[] };
    return print(context, format, {
      body,
      table: () => table(...withMemberState(HEADER, nodes, nodes.map(rowOf))),
    });
  },
});

function rowOf({ name, leader, voter, vitals }: OverviewNode): string[] {
  const role = leader ? "leader" : voter ? "voter" : "non-voter";
  if (vitals === null) return [name, role, "", "", "", ""];
  const free = `${(vitals.disk_free_bytes / 2 ** 30).toFixed(1)} GiB`;
  return [name, role, vitals.version, free, String(vitals.responses), String(vitals.failures)];
}
