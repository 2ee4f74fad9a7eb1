import { existsSync } from "node:fs";
import { homedir } from "node:os";
import { join } from "node:path";
import { MODE, requireUnix, SSH_ASKPASS } from "@strongroom/os";
import { trimAround } from "@strongroom/runtime";
import { LocalError, RemoteError } from "../../errors.ts";
import type { ApiBody, ServerApi } from "../../http/server-api.ts";
import type { Context } from "../../input/context.ts";
import { fromEnvironment } from "../../input/environment.ts";
import type { FlagValues } from "../../input/flags.ts";
import { readText } from "../../input/text-input.ts";
import { FIELD_FLAG, FORMAT_FLAG, formatFrom } from "../../output/format.ts";
import { printSecret } from "../../output/secret-output.ts";
import { endAs, runProgram } from "../../run/run-program.ts";
import { SecretFiles } from "../../run/secret-files.ts";
import { type Command, defineApiCommand } from "../common/api-command.ts";
import { addressOf, type Destination, destinationOf } from "./destination.ts";

const FLAGS = {
  ...FORMAT_FLAG,
  ...FIELD_FLAG,
  mode: {
    kind: "string",
    values: ["ca", "otp"],
    help: "ca for a certificate, or otp for a one-time password. Required.",
  },
  role: { kind: "string", value: "NAME", help: "Role of the ssh engine. Required." },
  "mount-point": { kind: "string", value: "PATH", help: "Path at which the ssh engine is enabled.", default: "ssh/" },
  "no-exec": { kind: "switch", help: "Print the certificate or the password, and do not connect." },
  "strict-host-key-checking": {
    kind: "string",
    values: ["ask", "no", "yes"],
    help: "Value of ssh's option StrictHostKeyChecking.",
    default: "ask",
    variable: "VAULT_SSH_STRICT_HOST_KEY_CHECKING",
  },
  "user-known-hosts-file": {
    kind: "string",
    value: "FILE",
    help: "Value of ssh's option UserKnownHostsFile.",
    variable: "VAULT_SSH_USER_KNOWN_HOSTS_FILE",
  },
  "public-key-path": {
    kind: "string",
    value: "FILE",
    help: "ca: public key to sign.",
    default: "id_ed25519.pub, id_ecdsa.pub or id_rsa.pub in ~/.ssh",
  },
  "private-key-path": { kind: "string", value: "FILE", help: "ca: private key that belongs to it." },
  "valid-principals": {
    kind: "string",
    value: "USER[,USER…]",
    help: "ca: users of the certificate.",
    default: "the user of the connection",
  },
  "host-key-mount-point": {
    kind: "string",
    value: "PATH",
    help: "ca: ssh engine that signs the keys of hosts. Only hosts with its certificates are then accepted.",
    variable: "VAULT_SSH_HOST_KEY_MOUNT_POINT",
  },
  "host-key-hostnames": {
    kind: "string",
    value: "NAMES",
    help: "ca: hosts for which that engine may sign.",
    default: "*",
    variable: "VAULT_SSH_HOST_KEY_HOSTNAMES",
  },
  "ssh-executable": {
    kind: "string",
    value: "FILE",
    help: "The ssh program.",
    default: "ssh",
    variable: "VAULT_SSH_EXECUTABLE",
  },
} as const;

type Given = FlagValues<typeof FLAGS>;

/** What a session needs by default. A role that does not allow them uses its own. */
const EXTENSIONS = {
  "permit-X11-forwarding": "",
  "permit-agent-forwarding": "",
  "permit-port-forwarding": "",
  "permit-pty": "",
  "permit-user-rc": "",
};

export const ssh: Command = defineApiCommand({
  usage: "[options] [USER@]HOST [SSH-OPTIONS] [COMMAND]",
  description: `Logs in to a host with a credential of the ssh engine. With -mode=ca the engine signs your public key for a short time. With -mode=otp it issues a one-time password, which the host must verify.

All that follows HOST is for ssh. The exit code is that of ssh.

  strongroom ssh -mode=ca -role=admin alice@10.0.0.5
  strongroom ssh -mode=ca -role=admin alice@web.example.com uptime
  strongroom ssh -mode=otp -role=web alice@10.0.0.5 -p 2222`,
  flags: FLAGS,
  positional: { min: 1, max: 65_536 },
  firstEndsOptions: true,
  startsProgram: true,
  async run(context, { flags, positional, connect }) {
    const { mode, role } = flags;
    if (role === undefined) throw new LocalError("Give the role with -role.");
    if (mode !== "ca" && mode !== "otp") throw new LocalError("Give -mode=ca or -mode=otp.");
    if (mode === "otp" && !flags["no-exec"])
      requireUnix("-mode=otp", "Add -no-exec, and give the password to ssh yourself.");
    const api = connect();
    const session = { ...destinationOf(programOf(context, flags), positional), role, args: positional };
    return mode === "ca" ? withCertificate(context, api, flags, session) : withPassword(context, api, flags, session);
  },
});

interface Session extends Destination {
  readonly role: string;
  /** Of ssh. */
  readonly args: readonly string[];
}

async function withCertificate(
  context: Context,
  api: ServerApi,
  flags: Given,
  { role, user, args }: Session,
): Promise<number> {
  const keys = keyFiles(context, flags);
  const request = {
    public_key: readText(keys.public, "the public key"),
    valid_principals: flags["valid-principals"] ?? user,
    cert_type: "user",
  };
  const body = await sign(api, `${trimAround(flags["mount-point"] ?? "ssh", "/")}/sign/${role}`, request);
  if (flags["no-exec"] || body.wrap_info != null)
    return printSecret(context, formatFrom(context, flags.format), body, flags.field);
  const files = new SecretFiles(context.environment);
  let ended: number | NodeJS.Signals;
  try {
    const certificate = files.write("key-cert.pub", String(body.data?.["signed_key"]));
    const hosts = await hostOptions(context, api, flags, files);
    const options = ["-i", keys.private, "-o", `CertificateFile=${certificate}`, "-o", "IdentitiesOnly=yes", ...hosts];
    ended = await runProgram(context, programOf(context, flags), [...options, ...args], context.environment);
  } finally {
    files.remove();
  }
  return endAs(ended);
}

/** Signs with the usual extensions, or with the role's if it does not allow them. */
async function sign(api: ServerApi, path: string, request: object): Promise<ApiBody> {
  return api.put(path, { ...request, extensions: EXTENSIONS }).catch((error: unknown) => {
    if (error instanceof RemoteError && error.refusal?.subcode === "extension_not_allowed")
      return api.put(path, request);
    throw error;
  });
}

async function withPassword(
  context: Context,
  api: ServerApi,
  flags: Given,
  { role, user, host, args }: Session,
): Promise<number> {
  const path = `${trimAround(flags["mount-point"] ?? "ssh", "/")}/creds/${role}`;
  const body = await api.put(path, { ip: await addressOf(host), username: user });
  if (flags["no-exec"] || body.wrap_info != null)
    return printSecret(context, formatFrom(context, flags.format), body, flags.field);
  const files = new SecretFiles(context.environment, { scripts: true });
  let ended: number | NodeJS.Signals;
  try {
    const options = [...(await hostOptions(context, api, flags, files)), "-o", "PubkeyAuthentication=no"];
    ended = await runProgram(context, programOf(context, flags), [...options, ...args], {
      ...context.environment,
      SSH_ASKPASS: files.write("askpass", SSH_ASKPASS, MODE.privateScript),
      SSH_ASKPASS_REQUIRE: "force",
      STRONGROOM_SSH_PASSWORD: String(body.data?.["key"]),
    });
  } finally {
    files.remove();
    // A password that was not used must not stay valid. Its lease ends by itself if this fails.
    const lease = JSON.stringify({ lease_id: body["lease_id"] });
    await api.send({ method: "PUT", path: "sys/leases/revoke", body: lease, preflight: true }).catch(() => undefined);
  }
  return endAs(ended);
}

async function hostOptions(
  context: Context,
  api: ServerApi,
  flags: Given,
  files: SecretFiles,
): Promise<readonly string[]> {
  const setting = (
    flag: "host-key-hostnames" | "host-key-mount-point" | "strict-host-key-checking" | "user-known-hosts-file",
  ) => flags[flag] ?? fromEnvironment(context.environment, `SSH_${flag.replaceAll("-", "_").toUpperCase()}`);
  const mount = setting("host-key-mount-point");
  if (mount === undefined) {
    const known = setting("user-known-hosts-file");
    const options = ["-o", `StrictHostKeyChecking=${setting("strict-host-key-checking") ?? "ask"}`];
    return known === undefined ? options : [...options, "-o", `UserKnownHostsFile=${known}`];
  }
  const { json } = await api.call({ method: "GET", path: `${trimAround(mount, "/")}/config/ca`, preflight: true });
  const line = `@cert-authority ${setting("host-key-hostnames") ?? "*"} ${String(json?.data?.["public_key"])}`;
  return ["-o", "StrictHostKeyChecking=yes", "-o", `UserKnownHostsFile=${files.write("known_hosts", line)}`];
}

function keyFiles({ environment }: Context, flags: Given): { readonly public: string; readonly private: string } {
  const { "public-key-path": shown, "private-key-path": secret } = flags;
  if (shown !== undefined || secret !== undefined) {
    return { public: shown ?? `${secret}.pub`, private: secret ?? (shown ?? "").replace(/\.pub$/, "") };
  }
  const folder = join(environment["HOME"] ?? homedir(), ".ssh");
  const found = ["id_ed25519", "id_ecdsa", "id_rsa"]
    .map((name) => join(folder, name))
    .find((path) => existsSync(path) && existsSync(`${path}.pub`));
  if (found === undefined) {
    throw new LocalError(`There is no key in ${folder}. Make one with ssh-keygen, or name it with -private-key-path.`);
  }
  return { public: `${found}.pub`, private: found };
}

function programOf({ environment }: Context, flags: Given): string {
  return flags["ssh-executable"] ?? fromEnvironment(environment, "SSH_EXECUTABLE") ?? "ssh";
}
