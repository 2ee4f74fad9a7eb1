import { type Command, defineCommand } from "../command.ts";
import { EXIT } from "../errors.ts";
import { removeToken } from "../http/token-file.ts";

export const logout: Command = defineCommand({
  usage: "",
  description: `Removes the token that \`login\` stored in ~/.vault-token. The token stays valid. To end it too, revoke it first:

  strongroom token revoke -self
  strongroom logout`,
  flags: {},
  async run({ terminal, environment }) {
    removeToken(environment);
    terminal.out("Success! No token is stored.\n");
    return EXIT.ok;
  },
});
