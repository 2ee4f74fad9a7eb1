import { LocalError } from "../../errors.ts";
import { readInputWord } from "../../input/text-input.ts";
import { FIELD_FLAG, FORMAT_FLAG } from "../../output/format.ts";
import { print } from "../../output/output.ts";
import { type Command, defineApiCommand } from "../common/api-command.ts";

export const tokenLookup: Command = defineApiCommand({
  usage: "[options] [TOKEN | ACCESSOR | -]",
  description: `Shows the properties of the token in use, or of the given one. \`-\` reads it from standard input, which keeps it out of the process list.

  strongroom token lookup
  strongroom token lookup -accessor 8609694a-…`,
  flags: {
    ...FORMAT_FLAG,
    ...FIELD_FLAG,
    accessor: { kind: "switch", help: "The argument is an accessor, not a token." },
  },
  async run(context, { connect, flags, format, positional }) {
    const api = connect();
    const [given] = positional;
    const named = given === "-" ? await readInputWord(context, "the token") : given;
    if (flags.accessor && named === undefined) throw new LocalError("Give an accessor.");
    const body = await (named === undefined
      ? api.get("auth/token/lookup-self")
      : flags.accessor
        ? api.post("auth/token/lookup-accessor", { accessor: named })
        : api.post("auth/token/lookup", { token: named }));
    return print(context, format, { body }, flags.field);
  },
});
