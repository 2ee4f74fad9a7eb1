import { type Command, defineCommand } from "../../../command.ts";
import { EXIT } from "../../../errors.ts";
import { CONNECTION_FLAGS, connectionFrom } from "../../../http/connection.ts";
import { ServerApi } from "../../../http/server-api.ts";
import type { Task } from "../../../reconcile/recorded-request.ts";
import { tasksText } from "./hold-tasks-text.ts";

export const operatorRaftHoldRelease: Command = defineCommand({
  usage: "[options]",
  description: `Releases the hold of a restored cluster. The leader at once revokes the credentials and runs the jobs that "operator raft hold status" lists. Run "operator raft hold reconcile" first: a release cannot be undone. Never release a test copy: it would act on the original's databases.

  strongroom operator raft hold release`,
  flags: { ...CONNECTION_FLAGS },
  positional: { min: 0, max: 0 },
  async run(context, { flags }) {
    const [api, path] = [new ServerApi(connectionFrom(context, flags)), "sys/storage/raft/hold"];
    const { tasks = [], task_count: count = 0 } = (await api.call({ method: "GET", path }, [403])).json?.data ?? {};
    await api.call({ method: "DELETE", path });
    // The release deletes the list.
    context.terminal.error(tasksText(tasks as readonly Task[], Number(count)));
    context.terminal.out("Success! The cluster holds no work.\n");
    return EXIT.ok;
  },
});
