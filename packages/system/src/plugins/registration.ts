/** Reads and checks what a client registers. */
import { isBuiltInVersion, type StoredVersion } from "@strongroom/core/common";
import { type Fields, invalidField } from "@strongroom/logical";
import { pluginVersionOf } from "./plugin-name.ts";

export type Registration = Omit<StoredVersion, "revision">;

const SHA256 = /^[0-9a-f]{64}$/;
/** Linux limits one argument or variable to 128 KiB. */
const MAX_LAUNCH_BYTES = 64 * 1024;

export const REGISTRATION_FIELDS = {
  version: {
    type: "string",
    description: "A semantic version, such as v1.2.0. A plugin may also have one entry without.",
    default: "",
  },
  sha256: {
    type: "string",
    aliases: ["sha_256"],
    meaning: "lower-case",
    description: "The SHA-256 of the program, in hex.",
    default: "",
  },
  command: { type: "string", description: "The name of the program's file in plugin_directory.", default: "" },
  args: { type: "string-slice", description: "The program's arguments. Other users of the machine can see them." },
  env: {
    type: "string-slice",
    size: "large",
    secret: true,
    description: "The program's variables, each as NAME=value. No read returns them.",
  },
} as const;

/** Throws `LogicalError`. */
export function registrationOf(fields: Fields<typeof REGISTRATION_FIELDS>): Registration {
  const version = pluginVersionOf(fields.get("version"));
  if (isBuiltInVersion(version)) throw invalidField('only built-in plugins have "builtin" in their version');
  const sha256 = fields.get("sha256").toLowerCase();
  if (!SHA256.test(sha256)) throw invalidField("sha256 must have 64 hexadecimal digits: sha256sum prints them");
  // Vault's API takes the arguments in either field.
  const [command = "", ...inline] = fields
    .get("command")
    .split(" ")
    .filter((word) => word !== "");
  const [given, env] = [fields.get("args") ?? [], fields.get("env") ?? []];
  if (command === "") throw invalidField("command is missing: name the program's file in plugin_directory");
  if (/[/\\]/.test(command) || command === "..")
    throw invalidField("command must be the name of a file in plugin_directory, without a folder");
  if (inline.length > 0 && given.length > 0) throw invalidField("give the arguments in args, and not also in command");
  const args = [...inline, ...given];
  if (env.some((variable) => variable.indexOf("=") < 1)) throw invalidField("each entry of env must be NAME=value");
  const launch = [command, ...args, ...env].join(" ");
  if (launch.includes("\0")) throw invalidField("command, args and env cannot contain the character NUL");
  if (Buffer.byteLength(launch) > MAX_LAUNCH_BYTES)
    throw invalidField(`args and env may take ${MAX_LAUNCH_BYTES} bytes`);
  return { version, command, args, env, sha256 };
}
