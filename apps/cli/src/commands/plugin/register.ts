/** The command `plugin register`. */
import { LocalError } from "../../errors.ts";
import { unsupported } from "../../input/flags.ts";
import { printDone } from "../../output/output.ts";
import { type Command, defineApiCommand } from "../common/api-command.ts";
import { entryPath, VERSION_FLAG } from "./catalog.ts";

export const pluginRegister: Command = defineApiCommand({
  usage: "[options] TYPE NAME",
  description: `Registers a plugin of Vault or OpenBao. TYPE is auth, database or secret. Its program must be in the plugin_directory of each node, and the node that gets the request checks the hash at once. The token needs sudo in the root namespace.

  strongroom plugin register -sha256=9f86d0… -version=v1.2.0 secret consul`,
  flags: {
    sha256: { kind: "string", value: "HEX", help: "The SHA-256 of the program, as sha256sum prints it. Required." },
    command: { kind: "string", value: "FILE", help: "The program's file in plugin_directory.", default: "NAME" },
    args: { kind: "list", value: "A,B", help: "The program's arguments." },
    env: {
      kind: "list",
      value: "NAME=VALUE",
      help: "A variable of the program. NAME alone takes the value from this command's environment, which keeps a secret off the command line.",
    },
    ...VERSION_FLAG,
    ...unsupported(["download", "oci_image", "runtime"], "put the program into the plugin_directory of each node."),
  },
  async run(context, { connect, flags, format, positional }) {
    const [path, name] = [entryPath(positional), positional[1]];
    const { sha256, command = name, version } = flags;
    if (sha256 === undefined) throw new LocalError("Give the program's hash with -sha256. sha256sum prints it.");
    const args = flags.args.flatMap((text) => text.split(","));
    const env = flags.env.map((text) => (text.includes("=") ? text : inherited(context.environment, text)));
    await connect().put(path, { sha256, command, version, args, env });
    return printDone(context, format, `Success! Registered plugin: ${name}`);
  },
});

function inherited(environment: Readonly<Record<string, string | undefined>>, name: string): string {
  const value = environment[name];
  if (value === undefined) throw new LocalError("Give -env as NAME=VALUE, or as the name of a variable that is set.");
  return `${name}=${value}`;
}
