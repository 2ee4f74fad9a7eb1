import { EXIT, LocalError } from "../../../errors.ts";
import { HOLD, type Task } from "../../../reconcile/recorded-request.ts";
import { type Command, defineApiCommand } from "../../common/api-command.ts";

export const operatorRaftHoldDone: Command = defineApiCommand({
  usage: "[options] PATH...",
  description: `Takes tasks off the list that "operator raft hold status" shows. A PATH stands for all its tasks, and with a slash at the end for all below it.

  strongroom operator raft hold done sys/policies/acl/ci secret/data/app/`,
  positional: { min: 1, max: Number.POSITIVE_INFINITY },
  async run(context, { connect, positional: paths }) {
    const api = connect();
    const status = async () => (await api.get(HOLD)).data ?? {};
    const tasks = ((await status())["tasks"] ?? []) as readonly Task[];
    const unknown = paths.find(
      (given) => !tasks.some(({ path }) => (given.endsWith("/") ? path.startsWith(given) : path === given)),
    );
    if (unknown !== undefined)
      throw new LocalError(`No task has the path ${unknown}. "operator raft hold status" lists them.`);
    await api.put(`${HOLD}/done`, { paths });
    context.terminal.out(`Success! Tasks left: ${String((await status())["task_count"])}.\n`);
    return EXIT.ok;
  },
});
