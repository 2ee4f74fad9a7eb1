import { type Command, defineCommand } from "../../command.ts";
import { EXIT } from "../../errors.ts";
import { FORMAT_FLAG } from "../../output/format.ts";
import { print } from "../../output/output.ts";
import { configOverrides } from "../common/config-overrides.ts";

export const operatorValidateConfig: Command = defineCommand({
  usage: "-config=FILE [options]",
  description: `Checks the syntax, names and values of a server's configuration without starting the server. Run it before a restart: a node does not start with an invalid configuration. Files that the configuration refers to, such as certificates, are not read.

Exit codes: 0 if it is valid, 1 if a new server would not start, 2 if it is valid but has warnings.

  strongroom operator validate-config -config=/etc/strongroom`,
  flags: {
    config: {
      kind: "list",
      value: "FILE",
      help: "Configuration file, or a directory of such files. May be given more than once.",
    },
    ...FORMAT_FLAG,
  },
  async run(context, { flags, format }) {
    const { checkConfig } = await import("@strongroom/server");
    const warnings = checkConfig(flags.config, configOverrides(context.environment));
    const body = { status: warnings.length === 0 ? "ok" : "warn", warnings };
    await print(context, format, { body, table: () => "The configuration is valid.\n" });
    return warnings.length > 0 ? EXIT.remote : EXIT.ok;
  },
});
