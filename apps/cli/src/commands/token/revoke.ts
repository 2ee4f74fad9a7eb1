import { trimEnd } from "@strongroom/runtime";
import { LocalError } from "../../errors.ts";
import { readInputWord } from "../../input/text-input.ts";
import { printDone } from "../../output/output.ts";
import { withoutControls } from "../../output/stream-output.ts";
import { type Command, defineApiCommand } from "../common/api-command.ts";

export const tokenRevoke: Command = defineApiCommand({
  usage: "[options] [TOKEN | ACCESSOR | PATH | ENTITY | -]",
  description: `Revokes a token with all its children and leases. Once this command succeeds, no node accepts any of them. \`-\` reads the token from standard input, which keeps it out of the process list.

  strongroom token revoke -self
  strongroom token revoke -accessor 8609694a-…
  strongroom token revoke -mode=orphan -         its children stay valid
  strongroom token revoke -mode=path auth/userpass/login/mia
  strongroom token revoke -mode=batch ENTITY_ID`,
  flags: {
    self: { kind: "switch", help: "Revoke the token in use." },
    accessor: { kind: "switch", help: "The argument is an accessor, or a token's id from audit search." },
    mode: {
      kind: "string",
      help: "orphan: the children stay valid. path: revoke all tokens that were created at the given path, batch tokens too. batch: revoke the batch tokens of the given entity.",
    },
  },
  async run(context, { connect, flags, format, positional }) {
    const [given] = positional;
    const named = given === "-" ? await readInputWord(context, "the token") : given;
    if (flags.mode !== undefined && !["orphan", "path", "batch"].includes(flags.mode))
      throw new LocalError('Invalid -mode: use "orphan", "path" or "batch".');
    // Two ways to select tokens are probably a mistake, and a revocation cannot be undone.
    if (flags.self && (flags.accessor || flags.mode !== undefined))
      throw new LocalError("-self cannot be combined with -accessor or -mode.");
    if (flags.accessor && flags.mode !== undefined) throw new LocalError("-accessor cannot be combined with -mode.");
    if (flags.self === (named !== undefined))
      throw new LocalError("Give a token, an accessor with -accessor, or -self.");
    const api = connect();
    const call = async (path: string, body: object): Promise<void> => {
      const { json } = await api.call({ method: "PUT", path, body: JSON.stringify(body) });
      for (const warning of json?.warnings ?? []) context.terminal.error(`WARNING! ${withoutControls(warning)}\n`);
    };
    if (flags.self) await call("auth/token/revoke-self", {});
    else if (flags.mode === "path") await call(`sys/leases/revoke-prefix/${trimEnd(named ?? "", "/")}`, {});
    else if (flags.mode === "batch") await call("auth/token/revoke-batch", { entity_id: named });
    else if (flags.mode === "orphan") await call("auth/token/revoke-orphan", { token: named });
    else if (flags.accessor) await call("auth/token/revoke-accessor", { accessor: named });
    else await call("auth/token/revoke", { token: named });
    return printDone(context, format, "Success! Revoked token (if it existed)");
  },
});
