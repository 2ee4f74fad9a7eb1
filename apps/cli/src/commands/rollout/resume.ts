import { type Command, defineCommand } from "../../command.ts";
import { CONNECTION_FLAGS, connectionFrom } from "../../http/connection.ts";
import { ServerApi } from "../../http/server-api.ts";
import { FORMAT_FLAG } from "../../output/format.ts";
import { display, print } from "../../output/output.ts";
import { IDENTITY_FLAG, onlyGroup, resume } from "./groups.ts";

export const rolloutResume: Command = defineCommand({
  usage: "[options] GROUP",
  description: `Continues a rollout by clearing its failed and overdue turns. Their instances then no longer count as unavailable, and the next one takes the newest value. Correct the value first, if it has caused the failure, or use "rollout undo".

  strongroom rollout resume web`,
  flags: { ...CONNECTION_FLAGS, ...FORMAT_FLAG, ...IDENTITY_FLAG },
  async run(context, { flags, format, positional: [group = ""] }) {
    const api = new ServerApi(connectionFrom(context, flags));
    const { body, cleared } = await resume(api, group, flags.identity ?? (await onlyGroup(api, group)).identity_id);
    const text = (): string =>
      cleared.length === 0
        ? `The group ${group} has no failed or overdue turn.\n`
        : `Success! Resumed the rollout of ${group}. Cleared: ${cleared.map((name) => display(name)).join(", ")}\n`;
    return print(context, format, { body, table: text });
  },
});
