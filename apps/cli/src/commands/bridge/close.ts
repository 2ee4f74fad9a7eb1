import { listed } from "@strongroom/transfer";
import { EXIT, LocalError } from "../../errors.ts";
import { ServerApi } from "../../http/server-api.ts";
import { FORMAT_FLAG } from "../../output/format.ts";
import { print } from "../../output/output.ts";
import { EXIT_INCOMPLETE } from "../../output/verdict.ts";
import { type Command, defineApiCommand } from "../common/api-command.ts";
import { currentReport, problemLines, waitingLines } from "./report.ts";
import { callInRoot } from "./root-api.ts";

export const bridgeClose: Command = defineApiCommand({
  usage: "[options] [PATH…]",
  description: `Closes the bridge for these mounts and namespaces, or for all, and erases its token there. Learned credentials keep working, and the old server can no longer end them. Without -force, the command first compares with the old server, and refuses while something depends on it.

The token is not revoked, since other mounts may use it. Revoke it at the old server after the last one. The exit code is 3 if a sealed namespace was left out.

  strongroom bridge close auth/approle/`,
  flags: {
    ...FORMAT_FLAG,
    force: { kind: "switch", help: "Close at once. What depends on the old server stops working." },
  },
  positional: { min: 0, max: Number.POSITIVE_INFINITY },
  async run(context, { readConnection, flags, format, positional: mounts }) {
    const connection = readConnection();
    if (!flags.force) {
      const open = (await currentReport(new ServerApi(connection), mounts)).mounts.filter(
        ({ state }) => state === "open",
      );
      const left = listed("Depends on the old server", waitingLines(open)) + listed("Problems", problemLines(open));
      if (left !== "")
        throw new LocalError(`The bridge stays open. To close it anyway, add -force.\n${left.trimEnd()}`);
    }
    const body = (await callInRoot(connection, "sys/bridge/close", { mounts })).json ?? {};
    const { closed = [], sealed = [] } = (body.data ?? {}) as Readonly<Record<string, readonly string[]>>;
    const table = (): string =>
      (closed.length === 0 ? "No bridge was open there.\n" : listed("Closed", closed, closed.length).trimStart()) +
      listed("Sealed, and left as they are", sealed);
    await print(context, format, { body, table });
    return sealed.length === 0 ? EXIT.ok : EXIT_INCOMPLETE;
  },
});
