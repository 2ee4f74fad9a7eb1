/** The commands of `secrets` and `auth`, which differ only in the mount table that they use. */

import { trimAround } from "@strongroom/runtime";
import { LocalError } from "../../errors.ts";
import { type FlagDeclarations, type FlagValues, unsupported } from "../../input/flags.ts";
import { FORMAT_FLAG } from "../../output/format.ts";
import { display, print, printDone, table } from "../../output/output.ts";
import { type Command, defineApiCommand } from "./api-command.ts";
import { deleteWithUndo, UNDO_HELP } from "./undo-line.ts";

/** First word of the commands. */
type Group = "auth" | "secrets";

interface Kind {
  /** Name of such a mount in messages. */
  readonly noun: string;
  /** API path of the mount table. */
  readonly endpoint: "sys/auth" | "sys/mounts";
  readonly example: string;
  /** Flags that only this kind of mount has. */
  readonly flags: FlagDeclarations;
}

const TUNING = {
  "default-lease-ttl": {
    kind: "string",
    value: "DURATION",
    help: "Lifetime of leases and tokens until they must be renewed.",
  },
  "max-lease-ttl": {
    kind: "string",
    value: "DURATION",
    help: "Maximum lifetime of leases and tokens, renewals included.",
  },
  "listing-visibility": {
    kind: "string",
    value: "VALUE",
    help: '"unauth" to list the mount for clients without a token, or "hidden".',
  },
  "audit-non-hmac-request-keys": {
    kind: "list",
    value: "KEY",
    help: "Keys of requests that the audit log shows in plain text.",
  },
  "audit-non-hmac-response-keys": {
    kind: "list",
    value: "KEY",
    help: "Keys of responses that the audit log shows in plain text.",
  },
  "passthrough-request-headers": { kind: "list", value: "NAME", help: "Request headers that are passed to the mount." },
  "allowed-response-headers": { kind: "list", value: "NAME", help: "Response headers that the mount may set." },
  "plugin-version": {
    kind: "string",
    value: "VERSION",
    help: "The registered version of the mount's plugin. It also selects a plugin that has the name of a built-in type.",
  },
  description: { kind: "string", help: "Description of the mount." },
  options: { kind: "list", value: "K=V", help: "Options of the mount's type." },
} as const satisfies FlagDeclarations;

/** Flags of secrets engines. */
const SECRETS_TUNING = {
  version: { kind: "string", help: "Version of the kv engine: 1, or 2 for versioned secrets. 2 cannot be undone." },
} as const satisfies FlagDeclarations;

/** Flags of auth methods. */
const AUTH_TUNING = {
  ...unsupported(["version"], "auth methods have only one version."),
  "token-type": {
    kind: "string",
    help: "Type of the tokens that the method issues: service, batch, default-service or default-batch.",
  },
  "user-lockout-threshold": { kind: "integer", help: "Number of failed logins after which a user is locked out." },
  "user-lockout-duration": { kind: "string", value: "DURATION", help: "Duration of a lockout." },
  "user-lockout-counter-reset-duration": {
    kind: "string",
    value: "DURATION",
    help: "Time without a failed login after which the count starts again.",
  },
  "user-lockout-disable": { kind: "string", value: "BOOL", help: "true to turn the lockout off." },
} as const satisfies FlagDeclarations;

const KINDS: Readonly<Record<Group, Kind>> = {
  auth: { noun: "auth method", endpoint: "sys/auth", example: "userpass", flags: AUTH_TUNING },
  secrets: { noun: "secrets engine", endpoint: "sys/mounts", example: "kv-v2", flags: SECRETS_TUNING },
};

/** Flags of `enable`. Some have no effect, because there is only one cluster. */
const ENABLE_FLAGS = {
  path: { kind: "string", value: "PATH", help: "Path of the mount.", default: "TYPE" },
  "plugin-name": { kind: "string", value: "NAME", help: "The plugin to mount, if TYPE is `plugin`." },
  "force-no-cache": {
    kind: "switch",
    hasNoEffect: true,
    help: "Accepted for Vault's scripts and stored with the mount; it has no effect.",
  },
  local: {
    kind: "switch",
    hasNoEffect: true,
    help: "Accepted for Vault's scripts, without effect: there is only one cluster.",
  },
  "seal-wrap": {
    kind: "switch",
    hasNoEffect: true,
    help: "Accepted for Vault's scripts, without effect: all data is encrypted.",
  },
  "external-entropy-access": {
    kind: "switch",
    hasNoEffect: true,
    help: "Accepted for Vault's scripts, without effect.",
  },
} as const satisfies FlagDeclarations;

type Given = Readonly<Record<string, FlagValues<FlagDeclarations>[string]>>;

/** Builds the member `config` from the flags that were given. */
function tuningBody(flags: Given): Record<string, unknown> {
  const outside = new Set(["description", "options", "version"]);
  const names = [...Object.keys(TUNING), ...Object.keys(AUTH_TUNING)].filter((name) => !outside.has(name));
  const given = names.filter((name) => {
    const value = flags[name];
    return value !== undefined && (!Array.isArray(value) || value.length > 0);
  });
  const config: Record<string, unknown> = {};
  const lockout: Record<string, unknown> = {};
  for (const name of given) {
    const member = name.replaceAll("-", "_");
    if (member.startsWith("user_")) lockout[member.slice("user_".length)] = flags[name];
    else config[member] = separated(flags[name]);
  }
  if (Object.keys(lockout).length > 0) config["user_lockout_config"] = lockout;
  return config;
}

/** Splits the values of a list flag at commas. An empty value clears the setting. */
function separated(value: Given[string]): unknown {
  if (!Array.isArray(value)) return value;
  return (value as readonly string[])
    .flatMap((text) => text.split(","))
    .map((text) => text.trim())
    .filter((text) => text !== "");
}

export function mountListCommand(group: Group): Command {
  const kind = KINDS[group];
  return defineApiCommand({
    description: `Lists the ${kind.noun}s, and where they are.\n\n  strongroom ${group} list -detailed`,
    flags: { ...FORMAT_FLAG, detailed: { kind: "switch", help: "Also show their settings." } },
    async run(context, { connect, flags, format }) {
      const body = await connect().get(kind.endpoint);
      const mounts = Object.entries((body.data ?? {}) as Readonly<Record<string, Readonly<Record<string, unknown>>>>);
      const details = flags.detailed ? ["Default TTL", "Max TTL", "Options", "UUID"] : [];
      const rows = mounts.map(([path, { type, accessor, config, options, uuid, description }]) => {
        const { default_lease_ttl: usual, max_lease_ttl: max } = (config ?? {}) as Readonly<Record<string, unknown>>;
        const settings = flags.detailed ? [usual, max, options ?? {}, uuid] : [];
        return [path, type, accessor, ...settings, description].map(display);
      });
      return print(context, format, {
        body: body.data ?? {},
        table: () => table(["Path", "Type", "Accessor", ...details, "Description"], rows),
      });
    },
  });
}

export function mountEnableCommand(group: Group): Command {
  const kind = KINDS[group];
  return defineApiCommand({
    usage: "[options] TYPE",
    description: `Enables the ${kind.noun} TYPE, at the path of that name or the one given with -path.\n\n  strongroom ${group} enable -path=team ${kind.example}`,
    flags: { ...ENABLE_FLAGS, ...TUNING, ...kind.flags },
    async run(context, { connect, flags, format, positional }) {
      const type = mountedType(positional[0] ?? "", flags["plugin-name"]);
      const path = trimAround(flags.path ?? type, "/");
      const options = optionsOf(flags);
      const config = { ...tuningBody(flags), ...(flags["force-no-cache"] ? { force_no_cache: true } : {}) };
      await connect().post(`${kind.endpoint}/${path}`, {
        type,
        description: flags.description,
        ...(Object.keys(config).length === 0 ? {} : { config }),
        options,
        ...(flags.local ? { local: true } : {}),
        ...(flags["seal-wrap"] ? { seal_wrap: true } : {}),
        ...(flags["external-entropy-access"] ? { external_entropy_access: true } : {}),
      });
      return printDone(context, format, `Success! Enabled the ${type} ${kind.noun} at: ${path}/`);
    },
  });
}

export function mountDisableCommand(group: Group): Command {
  const kind = KINDS[group];
  return defineApiCommand({
    usage: "[options] PATH",
    description: `Disables the ${kind.noun} at PATH${group === "auth" ? " and revokes the tokens that it issued" : ""}. It becomes unavailable at once, and its leases are revoked. ${UNDO_HELP}\n\n  strongroom ${group} disable team`,
    run(context, { readConnection, format, positional }) {
      const path = trimAround(positional[0] ?? "", "/");
      const done = `Success! Disabled the ${kind.noun} (if it existed) at: ${path}/`;
      return deleteWithUndo(context, readConnection(), { path: `${kind.endpoint}/${path}`, format, done });
    },
  });
}

export function mountTuneCommand(group: Group): Command {
  const kind = KINDS[group];
  return defineApiCommand({
    usage: "[options] PATH",
    description: `Changes settings of the ${kind.noun} at PATH. Settings that are not given keep their values.\n\n  strongroom ${group} tune -max-lease-ttl=48h team`,
    flags: { ...TUNING, ...kind.flags },
    async run(context, { connect, flags, format, positional }) {
      const path = trimAround(positional[0] ?? "", "/");
      const options = optionsOf(flags);
      const body = {
        ...tuningBody(flags),
        ...(flags.description === undefined ? {} : { description: flags.description }),
        ...(options === undefined ? {} : { options }),
      };
      if (Object.keys(body).length === 0) throw new LocalError("Give at least one setting to change; see -help.");
      await connect().post(`${kind.endpoint}/${path}/tune`, body);
      return printDone(context, format, `Success! Tuned the ${kind.noun} at: ${path}/`);
    },
  });
}

export function mountMoveCommand(group: Group): Command {
  const kind = KINDS[group];
  return defineApiCommand({
    usage: "[options] SOURCE DESTINATION",
    description: `Moves the ${kind.noun} at SOURCE to DESTINATION. Its data stays in place. Policies contain paths, so adapt them to the new one.\n\n  strongroom ${group} move old/ new/`,
    async run(context, { connect, format, positional }) {
      const prefix = group === "auth" ? "auth/" : "";
      const [from = "", to = ""] = positional.map(
        (path) => `${prefix}${trimAround(path, "/").replace(/^auth\//, "")}/`,
      );
      await connect().post("sys/remount", { from, to });
      return printDone(context, format, `Success! Moved ${from} to ${to}`);
    },
  });
}

/** Vault's older scripts give the type `plugin`, and the name in a flag. */
function mountedType(given: string, pluginName: string | undefined): string {
  if (pluginName === undefined || pluginName === given) return given;
  if (given === "plugin") return pluginName;
  throw new LocalError("Give the plugin's name as TYPE, and leave -plugin-name out.");
}

function optionsOf(flags: Given): Readonly<Record<string, string>> | undefined {
  const given = flags["options"] as readonly string[];
  const version = flags["version"] as string | undefined;
  const options: Record<string, string> = {};
  for (const option of given) {
    const at = option.indexOf("=");
    if (at <= 0) throw new LocalError(`Invalid option "${option}": give -options=key=value.`);
    options[option.slice(0, at)] = option.slice(at + 1);
  }
  if (version !== undefined) options["version"] = version;
  return Object.keys(options).length === 0 ? undefined : options;
}
