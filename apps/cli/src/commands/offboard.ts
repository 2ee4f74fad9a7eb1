import { NEEDS_APPROVAL } from "@strongroom/workflows/plan-check";
import { LocalError } from "../errors.ts";
import { ServerApi } from "../http/server-api.ts";
import { confirm } from "../input/question.ts";
import { FORMAT_FLAG } from "../output/format.ts";
import { print } from "../output/output.ts";
import { withoutControls } from "../output/stream-output.ts";
import { exitCodeOf } from "../output/verdict.ts";
import { type Command, defineApiCommand } from "./common/api-command.ts";
import { reportOf, reportText } from "./offboard-report.ts";

export const offboard: Command = defineApiCommand({
  usage: "[options] CLIENT",
  description: `Ends all access of a person, a role or a token. It disables the entity or deletes the role, revokes the tokens with their children, orphans, wrapped responses and leases, and stops links and webhooks. Secret IDs that the client has made stay until you destroy or adopt them. The command can be repeated.

The report says "Ended" if the client cannot log in and nothing with its origin works. Two lists follow. "Replace" has the secrets whose current values the client has read or written, which become due in \`strongroom expiring\`. "Review" has what only you can judge, such as the logins that it has written.

CLIENT is a name that \`audit search\` or \`policy who-can\` prints: that of an entity or a login, the path of a role, or the accessor of a token. The caller needs sudo on sys/offboard/*, and read and sudo on sys/audit-tail.

Exit codes: 0 for "Ended", 3 for "Not ended" or if audit records are missing, 1 and 2 for errors. The entries of the lists do not change the code.

  strongroom offboard -plan userpass-mia
  strongroom offboard -rotate userpass-mia
  strongroom offboard auth/approle/role/ci`,
  flags: {
    ...FORMAT_FLAG,
    plan: {
      kind: "switch",
      help: "List what the client holds and knows, and what a run with the other flags would leave. Change nothing.",
    },
    rotate: { kind: "switch", help: 'Rotate the secrets under "Replace" that have a rotation.' },
    "destroy-secret-ids": {
      kind: "switch",
      help: "Destroy the secret IDs that the client has made, and end their logins.",
    },
    "adopt-secret-ids": { kind: "switch", help: "Keep the secret IDs that the client has made, as your own." },
    "adopt-unowned-secret-ids": { kind: "switch", help: "Become the owner of all secret IDs that have none." },
    since: {
      kind: "string",
      value: "TIME",
      help: "Search the audit trail only since then, such as 720h or 2026-01-02.",
    },
    self: { kind: "switch", help: "Go on although the token in use is the client's." },
    yes: { kind: "switch", help: "Do not ask at a terminal." },
  },
  async run(context, { readConnection, flags, format, positional: [name = ""] }) {
    const { terminal } = context;
    // The name becomes a part of the URL, which proxies and the audit trail record.
    if (/^hv[sb]\./.test(name)) throw new LocalError("Name a token by its accessor, which `token lookup` shows.");
    const connection = readConnection();
    // The server ends the request in time, and a search of a long trail sends nothing before that.
    const api = new ServerApi({ ...connection, timeoutMs: connection.timeoutMs ?? 0 });
    const { since = "", rotate, self } = flags;
    const secretIds = {
      destroy_secret_ids: flags["destroy-secret-ids"] || undefined,
      adopt_secret_ids: flags["adopt-secret-ids"] || undefined,
      adopt_unowned_secret_ids: flags["adopt-unowned-secret-ids"] || undefined,
    };
    if (secretIds.destroy_secret_ids && secretIds.adopt_secret_ids)
      throw new LocalError("-destroy-secret-ids and -adopt-secret-ids exclude each other.");
    const path = `sys/offboard/${name}`;
    const wish = { since, rotate, self, ...secretIds };
    const query = Object.fromEntries(
      Object.entries(wish).flatMap(([key, value]) => (value ? [[key, `${value}`]] : [])),
    );
    const plan = () => api.call({ method: "GET", path, query });
    if (!flags.plan && !flags.yes && terminal.ask !== undefined) {
      const planned = reportOf((await plan()).json);
      terminal.error(reportText(planned));
      const question = `Offboard ${withoutControls(planned.client.name)}${rotate ? " and rotate" : ""}?`;
      await confirm(terminal, { question });
    }
    const body = JSON.stringify(wish);
    const { json } = await (flags.plan ? plan() : api.call({ method: "PUT", path, body }));
    const report = reportOf(json);
    if (report.needs_approval) api.warn(NEEDS_APPROVAL);
    await print(context, format, { body: json ?? {}, table: () => reportText(report) });
    return exitCodeOf(report.verdict);
  },
});
