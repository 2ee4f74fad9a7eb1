/** `cut-over`: ends the pause of imported static roles and root schedules, and lists the clients that would fail here. */

import { Failures, inventoryOf, listed, put, reasonLines, Selection, UNAVAILABLE } from "@strongroom/transfer";
import { type Command, defineCommand } from "../command.ts";
import { EXIT, RemoteError } from "../errors.ts";
import { CONNECTION_FLAGS, connectionFrom } from "../http/connection.ts";
import { FORMAT_FLAG, formatFrom } from "../output/format.ts";
import { print } from "../output/output.ts";
import { hazardsText, storedReport } from "./bridge/report.ts";
import { transferApi } from "./common/transfer-api.ts";

const NOT_EXAMINED = "\nCredentials were not examined: that needs read and sudo on sys/bridge.\n";

const isPausable = (kind: { readonly pauses?: true; readonly schedulesRoot?: true }): boolean =>
  kind.pauses === true || kind.schedulesRoot === true;

export const cutOver: Command = defineCommand({
  usage: "[options]",
  description: `Ends the pause of imported static roles, and of the schedules for rotate-root, in this namespace and below it. Each begins a new period, and then rotates here. The command also warns of the clients that would fail here: those whose credentials did not move and have no bridge, and people who have not enrolled in TOTP.

Before this command, delete those static roles at the old server, and set disable_automated_rotation there: two servers that rotate one password lock each other's clients out. If the old server may have rotated since the last \`import -replace\`, add -rotate. Vault deletes the access key of an AWS role with the role. So add -rotate for those, and delete them there once the clients have read their new keys.

  strongroom cut-over -plan -only=team/
  strongroom cut-over -only=database/`,
  flags: {
    ...CONNECTION_FLAGS,
    ...FORMAT_FLAG,
    plan: { kind: "switch", help: "List the roles, schedules and clients, and change nothing." },
    only: { kind: "list", value: "PATH", help: "Only this mount or namespace. May be given more than once." },
    rotate: { kind: "switch", help: "Also rotate each static role now." },
  },
  positional: { min: 0, max: 0 },
  async run(context, { flags }) {
    const format = formatFrom(context, flags.format);
    const api = transferApi(connectionFrom(context, flags), 0);
    const selection = new Selection(flags.only);
    const { items, unread } = await inventoryOf(api, selection, isPausable);
    selection.requireMatches();
    const paused = [...items.values()].filter(({ kind, body }) => isPausable(kind) && body["paused"] === true);
    const bridge = await storedReport(api, flags.only).catch((error: unknown) => {
      if (error instanceof RemoteError && (error.status === 403 || error.status === 404)) return undefined;
      throw error;
    });
    const failures = new Failures(unread, UNAVAILABLE);
    for (const { kind, path, mount, name } of flags.plan ? [] : paused) {
      await failures.attempt(path, async () => {
        await put(api, path, { paused: false });
        // The old server still needs a root credential to revoke its leases.
        if (flags.rotate && kind.pauses) await put(api, `${mount}rotate-role/${name}`, {});
      });
    }
    const roles = paused.map(({ path }) => path).filter((path) => !failures.reasons.has(path));
    const data = {
      [flags.plan ? "paused" : "resumed"]: roles,
      failed: Object.fromEntries(failures.reasons),
      bridge: bridge ?? null,
    };
    const table = (): string =>
      (paused.length === 0 ? "No static role or schedule is paused.\n" : "") +
      listed(flags.plan ? "Paused" : "Rotating here from now on", roles, roles.length) +
      listed("Failed", reasonLines(failures.reasons));
    await print(context, format, { body: { data }, table });
    if (format === "table") context.terminal.error(bridge === undefined ? NOT_EXAMINED : hazardsText(bridge));
    return failures.reasons.size === 0 ? EXIT.ok : EXIT.remote;
  },
});
