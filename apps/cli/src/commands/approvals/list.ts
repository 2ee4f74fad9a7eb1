import type { HeldRequest } from "@strongroom/workflows/responses";
import { FORMAT_FLAG } from "../../output/format.ts";
import { print, table } from "../../output/output.ts";
import { type Command, defineApiCommand } from "../common/api-command.ts";
import { COLUMNS, rowOf } from "./request-text.ts";

export const approvalsList: Command = defineApiCommand({
  description: `Lists the requests that wait for your approval, oldest first. It shows the secrets and keys that a request changes, or every parameter that is not a secret.

  strongroom approvals list
  strongroom approvals list -mine`,
  flags: {
    ...FORMAT_FLAG,
    mine: { kind: "switch", help: "List your own requests instead, also those that have ended." },
    decided: { kind: "switch", help: "List the requests that you have approved or refused instead, newest first." },
    all: { kind: "switch", help: "Also list open requests that you or enough others have approved." },
    after: { kind: "string", value: "POSITION", help: "Continue a long list where its last page has ended." },
  },
  async run(context, { connect, flags, format }) {
    const query = {
      mine: String(flags.mine),
      decided: String(flags.decided),
      all: String(flags.all),
      after: flags.after ?? "",
    };
    const { json: body = {} } = await connect().call({ method: "GET", path: "sys/approvals", query });
    const { requests = [], next = "" } = (body.data ?? {}) as { requests?: readonly HeldRequest[]; next?: string };
    const noOthers = flags.decided ? "You have decided no recent request.\n" : "No request waits for your approval.\n";
    const none = flags.mine ? "You have no requests.\n" : noOthers;
    const more = next === "" ? "" : `\nThere are more. Continue with -after=${next}\n`;
    const text = (): string => (requests.length === 0 ? none : table(COLUMNS, requests.map(rowOf)) + more);
    return print(context, format, { body, table: text });
  },
});
