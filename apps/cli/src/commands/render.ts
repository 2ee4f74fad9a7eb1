import { existsSync, readFileSync } from "node:fs";
import { checkOutput, renderOnce, writeOutput } from "@strongroom/agent";
import { auth, type Delivery, type Leftover, replyOf, undoWrite, type Write } from "@strongroom/delivery";
import { requireUnix } from "@strongroom/os";
import { asUtf8, StrongroomError } from "@strongroom/runtime";
import { attempt, EXIT, LocalError, RemoteError } from "../errors.ts";
import { switchValue } from "../input/flags.ts";
import { commandError, openDelivery } from "../run/open-delivery.ts";
import { type Command, defineApiCommand } from "./common/api-command.ts";

export const render: Command = defineApiCommand({
  usage: "[options] FILE",
  description: `Renders a template of the agent once, with this command's token, and prints the result. With "-" the template comes from standard input. Nothing is printed or written unless the whole template succeeds.

Credentials that the template requests are real, also with -dry-run. Their leases are not renewed. After a failure or a dry run, leases, tokens, secret IDs and X.509 certificates are revoked, and a warning names each other write, which stays.

  strongroom render app.env.tpl
  strongroom render -out=app.env -perms=0640 app.env.tpl`,
  flags: {
    out: { kind: "string", value: "FILE", help: "Replace this file atomically, instead of printing." },
    perms: {
      kind: "string",
      value: "MODE",
      help: "Mode of the file of -out. Default: that of the existing file, or 0600.",
    },
    "dry-run": { kind: "switch", help: "Print the result, and only name the files that would be written." },
    "error-on-missing-key": {
      kind: "string",
      value: "BOOL",
      help: "With true, even the test of a missing key fails. With false, it prints <no value>. Default: only a test may use it.",
    },
    "left-delimiter": { kind: "string", value: "TEXT", help: "Text that opens an action.", default: "{{" },
    "right-delimiter": { kind: "string", value: "TEXT", help: "Text that closes an action.", default: "}}" },
    "sandbox-path": { kind: "string", value: "DIRECTORY", help: "Confine file and writeToFile to this directory." },
  },
  async run(context, { readConnection, flags, positional: [file = ""] }) {
    const { terminal, environment } = context;
    const { out, perms = "0600", "dry-run": isDry, "error-on-missing-key": isStrict } = flags;
    if (flags.perms !== undefined) checkPerms(perms, out);
    const settings = {
      source:
        file === "-" ? await terminal.readInput() : attempt("Cannot read the template", () => readFileSync(file), "."),
      name: file === "-" ? "the template" : file,
      leftDelimiter: flags["left-delimiter"],
      rightDelimiter: flags["right-delimiter"],
      errorOnMissingKey: isStrict === undefined ? undefined : switchValue("error-on-missing-key", isStrict),
      sandboxPath: flags["sandbox-path"],
    };
    const connection = readConnection();
    const login = connection.token === undefined ? undefined : auth.token(connection.token);
    const writes: Write[] = [];
    const delivery = openDelivery(connection, { login, follows: false, onWrite: (write) => writes.push(write) });
    const explain = async (thrown: Error, path = "a computed path"): Promise<Error> => {
      const error = await commandError(thrown, connection);
      return error instanceof RemoteError
        ? new RemoteError(`The request for ${path} failed: ${error.message.trimEnd()}`, error.status)
        : error;
    };
    let isInUse = false;
    try {
      const { bytes, files } = await renderOnce(delivery, settings, { env: environment, explain });
      const keepsMode = flags.perms === undefined && out !== undefined && existsSync(out);
      const mode = keepsMode ? undefined : Number.parseInt(perms, 8);
      const own = out === undefined ? [] : [{ path: out, bytes, mode }];
      for (const each of [...files, ...own]) {
        (isDry ? checkOutput : writeOutput)({ ...each, createsDirectories: true });
        if (isDry) terminal.error(`Would write ${each.path}.\n`);
      }
      if (isDry || out === undefined) await terminal.outBytes(bytes);
      isInUse = !isDry;
      return EXIT.ok;
    } catch (error) {
      if (error instanceof LocalError || error instanceof RemoteError) throw error;
      throw error instanceof StrongroomError
        ? new LocalError(`Cannot render: ${error.message}.`, { cause: error })
        : error;
    } finally {
      if (!isInUse) terminal.error(await undoAll(delivery, writes, settings.source));
      await delivery.close({ revoke: !isInUse });
    }
  },
});

function checkPerms(perms: string, out: string | undefined): void {
  if (!/^0?[0-7]{3}$/.test(perms)) throw new LocalError(`Invalid -perms "${perms}": give a mode such as 0640.`);
  if (out === undefined) throw new LocalError("-perms needs -out=FILE.");
  requireUnix("-perms", "Only you can read the file there.");
}

/** Returns a line of warning for each write that stays. */
async function undoAll(delivery: Delivery, writes: readonly Write[], template: Uint8Array): Promise<string> {
  const source = Buffer.from(asUtf8(template));
  const warnings: string[] = [];
  for (const write of writes) {
    const leftover = await undoWrite(delivery, write);
    // A path that the template has computed may hold a secret.
    const path = source.includes(write.path) ? write.path : "a computed path";
    if (leftover !== undefined) warnings.push(`WARNING! ${leftoverText(leftover, path)}\n`);
  }
  return warnings.join("");
}

function leftoverText(leftover: Leftover, path: string): string {
  if (leftover.kind === "write") return `The write to ${path} was real, and nothing takes it back.`;
  const { kind, id, error } = leftover;
  const status = replyOf(error)?.status;
  const failure = status === undefined ? "has got no response" : `was refused with status ${status}`;
  return `The ${kind} ${kind === "secret ID" ? "with the accessor " : ""}${id} from ${path} is still valid: its revocation ${failure}.`;
}
