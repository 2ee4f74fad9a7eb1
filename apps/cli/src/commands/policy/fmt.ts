import { MODE } from "@strongroom/os";
import { replaceFile, writeTarget } from "@strongroom/os/files";
import { formatPolicy } from "@strongroom/policy";
import { type Command, defineCommand } from "../../command.ts";
import { attempt, EXIT, LocalError } from "../../errors.ts";
import { readInputText, readText } from "../../input/text-input.ts";

export const policyFmt: Command = defineCommand({
  usage: "FILE | -",
  description: `Checks a policy and formats it, in the file itself or from standard input to standard output. If the policy is invalid, the error names the line and column, and nothing is written.

  strongroom policy fmt app.hcl`,
  flags: {},
  async run(context, { positional }) {
    const [file = ""] = positional;
    const text = file === "-" ? await readInputText(context, "the policy") : readText(file, "the policy");
    const formatted = attempt(file === "-" ? "The policy" : file, () => formatPolicy(text));
    if (file === "-") context.terminal.out(formatted);
    else {
      rewrite(file, formatted);
      context.terminal.out(`Success! Formatted policy: ${file}\n`);
    }
    return EXIT.ok;
  },
});

/** Replaces the file atomically and keeps its mode. */
function rewrite(file: string, text: string): void {
  attempt(`Cannot write ${file}`, () => {
    const { kind, path, mode = MODE.private } = writeTarget(file);
    if (kind !== "file") throw new LocalError("it is not a regular file; use - to write the policy to standard output");
    replaceFile(path, text, mode);
  });
}
