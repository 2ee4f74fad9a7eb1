import { EXIT, LocalError } from "../../errors.ts";
import { readInputWord } from "../../input/text-input.ts";
import { FORMAT_FLAG } from "../../output/format.ts";
import { display, print } from "../../output/output.ts";
import { type Command, defineApiCommand } from "../common/api-command.ts";

export const tokenCapabilities: Command = defineApiCommand({
  usage: "[options] [TOKEN | -] PATH",
  description: `Shows the capabilities of a token on PATH: of the token in use, or of the given one. \`policy explain\` shows the reasons.

  strongroom token capabilities secret/data/app`,
  flags: {
    ...FORMAT_FLAG,
    accessor: { kind: "switch", help: "The argument is an accessor, not a token." },
  },
  paths: { PATH: "pattern" },
  async run(context, { connect, flags, format, positional }) {
    const path = positional.at(-1) ?? "";
    const given = positional.length === 2 ? positional[0] : undefined;
    const named = given === "-" ? await readInputWord(context, "the token") : given;
    if (flags.accessor && named === undefined) throw new LocalError("Give an accessor and a path.");
    const suffix = named === undefined ? "-self" : flags.accessor ? "-accessor" : "";
    const body = { [flags.accessor ? "accessor" : "token"]: named, paths: [path] };
    const api = connect({ wrapTtl: undefined });
    const answer = await api.post(`sys/capabilities${suffix}`, body);
    const capabilities = Array.isArray(answer.data?.[path]) ? answer.data[path] : [];
    if (format !== "table") return print(context, format, { body: capabilities as never });
    context.terminal.out(`${capabilities.map(display).sort().join(", ")}\n`);
    return EXIT.ok;
  },
});
