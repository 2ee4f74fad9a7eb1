/** The command `approvals approve`. */
import { RemoteError } from "../../errors.ts";
import { about, heldRequestOf } from "../../http/held-request.ts";
import { confirm } from "../../input/question.ts";
import { FORMAT_FLAG } from "../../output/format.ts";
import { print } from "../../output/output.ts";
import { withoutControls } from "../../output/stream-output.ts";
import { type Command, defineApiCommand } from "../common/api-command.ts";
import { requestText } from "./change-text.ts";
import { detailsOf, subjectOf } from "./request-text.ts";

export const approvalsApprove: Command = defineApiCommand({
  usage: "[options] ID",
  description: `Prints what a request changes, and approves exactly that. At a terminal it asks before it approves a write of secrets. The last approval applies such a write.

Your entity must be in a group that the request names, and your token needs update on sys/control-group/authorize. The approver of a protected folder has both.

  strongroom approvals approve ID`,
  flags: {
    ...FORMAT_FLAG,
    "change-id": {
      kind: "string",
      value: "ID",
      help: "The value that approvals show has printed for this option. The approval fails if the object has changed since.",
    },
    yes: { kind: "switch", help: "Do not ask." },
  },
  async run(context, { connect, flags, format, positional: [id = ""] }) {
    const { terminal } = context;
    const api = connect({ wrapTtl: undefined });
    let changeId = flags["change-id"];
    if (format === "table" && changeId === undefined) {
      const shown = heldRequestOf(await api.call({ ...about("sys/control-group/request", id), preflight: true }));
      const text = requestText(shown);
      if (text !== "") terminal.out(`${withoutControls(subjectOf(shown))}\n${text}\n`);
      if (shown.effect?.secrets.length && terminal.ask !== undefined && !flags.yes)
        await confirm(terminal, { question: "Approve this request?" });
      changeId = shown.change?.id;
    }
    const response = await api.call(about("sys/control-group/authorize", id, { change_id: changeId }));
    const held = heldRequestOf(response);
    const code = await print(context, format, { body: response.json ?? {}, table: () => detailsOf(held) });
    if (!held.apply_on_approval || held.state !== "withdrawn") return code;
    throw new RemoteError(`The change was not applied, because ${withoutControls(held.ended?.reason ?? "")}.`, 400);
  },
});
