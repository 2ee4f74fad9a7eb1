import { EXIT, LocalError, RemoteError } from "../../errors.ts";
import { followCeremony } from "../../http/ceremony.ts";
import type { ServerApi } from "../../http/server-api.ts";
import { FORMAT_FLAG } from "../../output/format.ts";
import { escapedFor } from "../../output/json-text.ts";
import { showLive } from "../../output/live-view.ts";
import { type Command, defineApiCommand } from "../common/api-command.ts";

export const ceremonyWatch: Command = defineApiCommand({
  usage: "[options] [ID]",
  description: `Shows a ceremony live: what is being approved, who has given a key share, wrong shares, and the end. The id takes the place of a token; without an id the command looks for the running ceremony, which requires a token.

  strongroom ceremony watch
  strongroom ceremony watch 5b0a3ea1-2c2f-43f1-a5a0-6a8f0c9e1d11

With -format=json it prints one object a line. Exit codes: 0 if the ceremony completes, 2 if it ends otherwise.`,
  flags: FORMAT_FLAG,
  async run(context, { connect, format, positional }) {
    const api = connect();
    const states = followCeremony(api, positional[0] ?? (await runningId(api)));
    if (format !== "json") {
      return (await showLive(context.terminal, states))?.state === "complete" ? EXIT.ok : EXIT.remote;
    }
    let state = "";
    for await (const ceremony of states) {
      context.terminal.out(`${escapedFor(context.terminal, JSON.stringify(ceremony))}\n`);
      state = ceremony.state;
    }
    return state === "complete" ? EXIT.ok : EXIT.remote;
  },
});

async function runningId(api: ServerApi): Promise<string> {
  const { status, json } = await api.call({ method: "GET", path: "sys/ceremony" }, [403, 503]);
  if (status >= 400) {
    const reason = json?.errors?.[0]?.trim() ?? `status ${status}`;
    throw new RemoteError(
      `The running ceremonies cannot be listed (${reason}): that needs an unsealed node and a token. Give the id that \`ceremony start\` printed: strongroom ceremony watch ID`,
      status,
    );
  }
  const running = (json?.data?.["ceremonies"] ?? []) as readonly { readonly id: string; readonly kind: string }[];
  const [only] = running;
  if (only === undefined) throw new LocalError("No ceremony is in progress.");
  if (running.length === 1) return only.id;
  const list = running.map(({ id, kind }) => `  ${id}  ${kind}`).join("\n");
  throw new LocalError(`Several ceremonies are in progress; give the id of one:\n${list}`);
}
