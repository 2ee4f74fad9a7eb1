import { type Command, defineCommand } from "../../../command.ts";
import { EXIT } from "../../../errors.ts";
import { CONNECTION_FLAGS, connectionFrom } from "../../../http/connection.ts";
import { ServerApi } from "../../../http/server-api.ts";
import { confirm } from "../../../input/question.ts";
import { HOLD, type Task } from "../../../reconcile/recorded-request.ts";
import { tasksText } from "./hold-tasks-text.ts";

const UNRECONCILED =
  '\nWarning: access that was withdrawn after the backup may work again. "operator raft hold reconcile" and "operator raft hold done" also work after the release.\n';
const UNKNOWN = "Warning: this token may not read the hold, so it is unknown whether access is reconciled.\n";

export const operatorRaftHoldRelease: Command = defineCommand({
  description: `Releases the hold of a restored cluster. The leader at once revokes the credentials and runs the jobs that "operator raft hold status" lists. A release cannot be undone.

With -copy the cluster becomes a test copy for good. It deletes its backup schedules, runs no job that reaches another system, and lets the original's leases end without revoking them.

Run "operator raft hold reconcile" first. While access is unreconciled, the command asks at a terminal, and only warns in a script. The open tasks stay after the release.

  strongroom operator raft hold release
  strongroom operator raft hold release -copy`,
  flags: {
    ...CONNECTION_FLAGS,
    copy: { kind: "switch", help: "Make it a test copy, and not the successor of the original." },
    yes: { kind: "switch", help: "Do not ask at a terminal." },
  },
  async run(context, { flags }) {
    const { terminal } = context;
    const [api, path] = [new ServerApi(connectionFrom(context, flags)), HOLD];
    if (flags.copy) {
      await api.call({ method: "PUT", path: `${path}/copy` });
      terminal.out("Success! The cluster is a test copy.\n");
      return EXIT.ok;
    }
    const { status, json } = await api.call({ method: "GET", path }, [403]);
    const { held, tasks = [], task_count: count = 0, access_reconciled: isReconciled = count === 0 } = json?.data ?? {};
    terminal.error(tasksText(tasks as readonly Task[], Number(count)));
    if (status === 403 || isReconciled === false) {
      terminal.error(status === 403 ? UNKNOWN : UNRECONCILED);
      if (held !== false && !flags.yes && !flags["non-interactive"])
        await confirm(terminal, { question: "Release the hold?", refusal: "The cluster is still on hold." });
    }
    await api.call({ method: "DELETE", path });
    terminal.out("Success! The cluster is not on hold.\n");
    return EXIT.ok;
  },
});
