import { type Command, defineCommand } from "../command.ts";
import { EXIT, LocalError } from "../errors.ts";
import { CONNECTION_FLAGS, connectionFrom } from "../http/connection.ts";

export const printToken: Command = defineCommand({
  usage: "",
  description: `Prints the token that commands use: VAULT_TOKEN, or else the one that \`login\` stored.

  export VAULT_TOKEN=$(strongroom print token)`,
  flags: CONNECTION_FLAGS,
  async run(context, { flags }) {
    const { token } = connectionFrom(context, flags);
    if (token === undefined)
      throw new LocalError("There is no token. Log in with `strongroom login`, or set VAULT_TOKEN.");
    context.terminal.out(`${token}\n`);
    return EXIT.ok;
  },
});
