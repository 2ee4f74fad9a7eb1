import type { HeldRequest } from "@strongroom/workflows/responses";
import { type Emergency, emergencyText } from "@strongroom/workflows/shares";
import { FORMAT_FLAG } from "../../output/format.ts";
import { print, table } from "../../output/output.ts";
import { type Command, defineApiCommand } from "../common/api-command.ts";
import { warn } from "../common/shared-folder.ts";
import { COLUMNS, rowOf } from "./request-text.ts";

export const approvalsList: Command = defineApiCommand({
  description: `Lists the requests that wait for your approval, oldest first. It shows the secrets and keys that a request changes, or every parameter that is not a secret. It warns of each emergency of the last seven days in which a client has passed a protection of yours.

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
    const { emergencies = [] } = (body.data ?? {}) as { emergencies?: readonly Emergency[] };
    warn(context, emergencies.map(emergencyText));
    const text = (): string => (requests.length === 0 ? none : table(COLUMNS, requests.map(rowOf)) + more);
    return print(context, format, { body, table: text });
  },
});
