import { FIELD_FLAG, FORMAT_FLAG } from "../../../output/format.ts";
import { display, keyValueTable, print, table } from "../../../output/output.ts";
import { HOLD, type Task } from "../../../reconcile/recorded-request.ts";
import { type Command, defineApiCommand } from "../../common/api-command.ts";
import { tasksText } from "./hold-tasks-text.ts";

type Json = Readonly<Record<string, unknown>>;

export const operatorRaftHoldStatus: Command = defineApiCommand({
  description: `Shows whether this restored cluster holds its work in other systems, and what a release would start: the scheduled jobs that are due, such as rotations, and the leases whose credentials would be revoked.

It also lists what is still to be done, even after the release: what "operator raft hold reconcile" has left, and the static roles that may hand out a dead password. "operator raft hold done" takes a task off that list.

To keep the credential of a listed lease, delete the lease with "lease revoke -force -prefix LEASE_ID" before the release.

  strongroom operator raft hold status`,
  flags: { ...FORMAT_FLAG, ...FIELD_FLAG },
  async run(context, { connect, flags, format }) {
    const api = connect({ wrapTtl: undefined });
    const data = (await api.get(HOLD)).data ?? {};
    const {
      jobs,
      leases,
      repeated: _,
      snapshot_members: _ids,
      snapshot_member_names: _names,
      tasks = [],
      ...summary
    } = data;
    const sections = () => [
      keyValueTable(summary),
      ...listed(jobs, { Namespace: "namespace", Mount: "mount", Job: "name", Due: "due_time" }),
      ...listed(leases, { Namespace: "namespace", Lease: "lease_id", Expiry: "expire_time" }),
    ];
    const todo = tasksText(tasks as readonly Task[], Number(data["task_count"] ?? 0));
    const shown = { body: data, fields: data, table: () => sections().join("\n") + todo };
    return print(context, format, shown, flags.field);
  },
});

/** `columns` maps each heading to a member of the items. */
function listed(items: unknown, columns: Readonly<Record<string, string>>): readonly string[] {
  const rows = ((items ?? []) as readonly Json[]).map((item) =>
    Object.values(columns).map((key) => display(item[key])),
  );
  return rows.length === 0 ? [] : [table(Object.keys(columns), rows)];
}
