import { LocalError } from "../../errors.ts";
import { readInputWord } from "../../input/text-input.ts";
import { FIELD_FLAG, FORMAT_FLAG } from "../../output/format.ts";
import { printSecret } from "../../output/secret-output.ts";
import { type Command, defineApiCommand } from "../common/api-command.ts";
import { INCREMENT_FLAG } from "../common/increment-flag.ts";

export const tokenRenew: Command = defineApiCommand({
  usage: "[options] [TOKEN | -]",
  description: `Renews the token in use, the given one, or the one with the given accessor. \`-\` reads the token from standard input.

  strongroom token renew -increment=2h`,
  flags: {
    ...FORMAT_FLAG,
    ...FIELD_FLAG,
    ...INCREMENT_FLAG,
    accessor: { kind: "switch", help: "The argument is an accessor, not a token." },
  },
  async run(context, { connect, flags, format, positional }) {
    const [given] = positional;
    const named = given === "-" ? await readInputWord(context, "the token") : given;
    if (flags.accessor && named === undefined) throw new LocalError("Give an accessor.");
    const suffix = named === undefined ? "-self" : flags.accessor ? "-accessor" : "";
    const body = { [flags.accessor ? "accessor" : "token"]: named, increment: flags.increment };
    const answer = await connect().post(`auth/token/renew${suffix}`, body);
    return printSecret(context, format, answer, flags.field);
  },
});
