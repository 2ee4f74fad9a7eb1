import { EXIT, LocalError } from "../errors.ts";
import { type Command, defineApiCommand } from "./common/api-command.ts";

export const printToken: Command = defineApiCommand({
  usage: "",
  description: `Prints the token that commands use: VAULT_TOKEN, or else the one that \`login\` stored.

  export VAULT_TOKEN=$(strongroom print token)`,
  async run(context, { readConnection }) {
    const { token } = readConnection();
    if (token === undefined)
      throw new LocalError("There is no token. Log in with `strongroom login`, or set VAULT_TOKEN.");
    context.terminal.out(`${token}\n`);
    return EXIT.ok;
  },
});
