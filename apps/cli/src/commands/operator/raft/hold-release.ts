import { type Command, defineCommand } from "../../../command.ts";
import { EXIT, LocalError, RemoteError } from "../../../errors.ts";
import { CONNECTION_FLAGS, connectionFrom } from "../../../http/connection.ts";
import { ServerApi } from "../../../http/server-api.ts";
import { confirm } from "../../../input/question.ts";
import type { Terminal } from "../../../input/terminal.ts";
import { withoutControls } from "../../../output/stream-output.ts";
import { HOLD, type Task } from "../../../reconcile/recorded-request.ts";
import { pause } from "../../../wait.ts";
import { tasksText } from "./hold-tasks-text.ts";

const UNRECONCILED =
  '\nWarning: access that was withdrawn after the backup may work again. "operator raft hold reconcile" and "operator raft hold done" also work after the release.\n';
const UNKNOWN = "Warning: this token may not read the hold, so it is unknown whether access is reconciled.\n";
const POLL_MS = 3_000;
/** Together they last longer than the silence that the server waits for. */
const MAX_POLLS = 40;

export const operatorRaftHoldRelease: Command = defineCommand({
  description: `Releases the hold of a restored cluster, which becomes the successor of the original. The leader at once revokes the credentials and runs the jobs that "operator raft hold status" lists. A release cannot be undone.

It is refused while the original, or another successor, still writes to a store of the backups. If the original did not stop cleanly, the command waits until its log has been silent for 90 seconds.

With -copy the cluster becomes a test copy for good. It deletes its backup schedules, runs no job that reaches another system, and lets the original's leases end without revoking them.

Run "operator raft hold reconcile" first. While access is unreconciled, the command asks at a terminal, and only warns in a script. The open tasks stay after the release.

  strongroom operator raft hold release
  strongroom operator raft hold release -copy`,
  flags: {
    ...CONNECTION_FLAGS,
    copy: { kind: "switch", help: "Make it a test copy, and not the successor of the original." },
    force: { kind: "switch", help: "Release it even if the original may still serve, or its store cannot be read." },
    yes: { kind: "switch", help: "Do not ask at a terminal." },
  },
  async run(context, { flags }) {
    const { terminal } = context;
    const [api, path] = [new ServerApi(connectionFrom(context, flags)), HOLD];
    if (flags.copy) {
      if (flags.force) throw new LocalError("Give either -copy or -force. A test copy may run beside its original.");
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
    const { json: answer } = await releaseWhenDecided(api, terminal, flags.force);
    for (const warning of answer?.warnings ?? []) terminal.error(`Warning: ${withoutControls(warning)}\n`);
    terminal.out("Success! The cluster is not on hold.\n");
    return EXIT.ok;
  },
});

async function releaseWhenDecided(api: ServerApi, terminal: Terminal, force: boolean): ReturnType<ServerApi["call"]> {
  for (let polls = 0; ; polls++) {
    try {
      return await api.call({ method: "DELETE", path: HOLD, query: force ? { force: "true" } : {} });
    } catch (error) {
      if (!(error instanceof RemoteError) || error.refusal?.subcode !== "rival_undecided" || polls === MAX_POLLS)
        throw error;
      if (polls === 0)
        terminal.error("Waiting up to 90 seconds to see whether the original still writes to its store.\n");
    }
    await pause(POLL_MS);
  }
}
