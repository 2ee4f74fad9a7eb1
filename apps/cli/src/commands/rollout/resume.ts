import { FORMAT_FLAG } from "../../output/format.ts";
import { display, print } from "../../output/output.ts";
import { type Command, defineApiCommand } from "../common/api-command.ts";
import { IDENTITY_FLAG, onlyGroup, resume } from "./groups.ts";

export const rolloutResume: Command = defineApiCommand({
  usage: "[options] GROUP",
  description: `Continues a rollout by clearing its failed and overdue turns. Their instances then no longer count as unavailable, and the next one takes the newest value. Correct the value first, if it has caused the failure, or use "rollout undo".

  strongroom rollout resume web`,
  flags: { ...FORMAT_FLAG, ...IDENTITY_FLAG },
  async run(context, { connect, flags, format, positional: [group = ""] }) {
    const api = connect();
    const { body, cleared } = await resume(api, group, flags.identity ?? (await onlyGroup(api, group)).identity_id);
    const text = (): string =>
      cleared.length === 0
        ? `The group ${group} has no failed or overdue turn.\n`
        : `Success! Resumed the rollout of ${group}. Cleared: ${cleared.map((name) => display(name)).join(", ")}\n`;
    return print(context, format, { body, table: text });
  },
});
