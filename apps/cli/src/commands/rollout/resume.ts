import { type Command, defineCommand } from "../../command.ts";
import { LocalError } from "../../errors.ts";
import { CONNECTION_FLAGS, connectionFrom } from "../../http/connection.ts";
import { ServerApi } from "../../http/server-api.ts";
import { FORMAT_FLAG, formatFrom } from "../../output/format.ts";
import { display, print } from "../../output/output.ts";
import { readGroups } from "./groups.ts";

export const rolloutResume: Command = defineCommand({
  usage: "[options] GROUP",
  description: `Continues a rollout by clearing its failed and overdue turns. Their instances then no longer count as unavailable, and the next one takes the newest value. Correct the value first, if it has caused the failure.

  strongroom rollout resume web`,
  flags: {
    ...CONNECTION_FLAGS,
    ...FORMAT_FLAG,
    identity: {
      kind: "string",
      value: "ID",
      help: "ID of the group's identity, if several have a group of this name.",
    },
  },
  positional: { min: 1, max: 1 },
  async run(context, { flags, positional: [group = ""] }) {
    const format = formatFrom(context, flags.format);
    const api = new ServerApi(connectionFrom(context, flags));
    const request = JSON.stringify({ group, identity_id: flags.identity ?? (await onlyIdentity(api, group)) });
    const body = (await api.call({ method: "POST", path: "sys/rollouts/resume", body: request })).json ?? {};
    const { cleared = [] } = (body.data ?? {}) as { readonly cleared?: readonly string[] };
    const text = (): string =>
      cleared.length === 0
        ? `The group ${group} has no failed or overdue turn.\n`
        : `Success! Resumed the rollout of ${group}. Cleared: ${cleared.map((name) => display(name)).join(", ")}\n`;
    return print(context, format, { body, table: text });
  },
});

/** Any token can create a group of any name, so a guess could resume the rollout of another team. */
async function onlyIdentity(api: ServerApi, name: string): Promise<string> {
  const { groups } = await readGroups(api, name);
  const [first] = groups;
  if (first !== undefined && groups.length === 1) return first.identity_id;
  throw new LocalError(
    `${groups.length} identities have a group ${name}. Add -identity=ID, with an ID from: strongroom rollout status ${name}`,
  );
}
