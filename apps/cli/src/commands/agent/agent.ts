import type { Overrides } from "@strongroom/agent";
import { parseDurationMs } from "@strongroom/runtime";
import { type Command, defineCommand } from "../../command.ts";
import { EXIT, LocalError } from "../../errors.ts";
import { CONNECTION_FLAGS, isTrue, MAX_TIMER_MS, parseTimeout } from "../../http/connection.ts";
import type { Context } from "../../input/context.ts";
import { findVariable, fromEnvironment } from "../../input/environment.ts";
import type { FlagValues } from "../../input/flags.ts";
import { proxyFrom } from "../../input/proxy.ts";
import { LOG_FLAGS } from "../common/log-flags.ts";

const FLAGS = {
  config: {
    kind: "list",
    value: "FILE",
    help: "Configuration file in HCL or JSON with Vault's keys, or a directory of such files. May be given more than once. Without it, STRONGROOM_AGENT_CONFIG holds the configuration, as text or in base64.",
  },
  check: {
    kind: "switch",
    help: "Report all mistakes of the configuration and its templates, and exit. Nothing is written or sent.",
  },
  "exit-after-auth": {
    kind: "switch",
    help: "Exit once the sinks and templates are written and their commands have run.",
  },
  address: {
    kind: "string",
    value: "URL",
    help: "Address of the cluster, or several with commas.",
    variable: "VAULT_ADDR",
  },
  namespace: { ...CONNECTION_FLAGS.namespace, help: "Namespace of the login and the templates." },
  "ca-cert": { ...CONNECTION_FLAGS["ca-cert"], help: "PEM file with the cluster's CA." },
  "ca-path": { ...CONNECTION_FLAGS["ca-path"], help: "Directory of PEM files with CAs." },
  "client-cert": { ...CONNECTION_FLAGS["client-cert"], help: "PEM file with the client certificate." },
  "client-key": CONNECTION_FLAGS["client-key"],
  "tls-server-name": CONNECTION_FLAGS["tls-server-name"],
  "tls-skip-verify": CONNECTION_FLAGS["tls-skip-verify"],
  ...LOG_FLAGS,
  "log-file": { kind: "string", value: "FILE", help: "Also write the log to this file." },
  "log-rotate-bytes": { kind: "integer", value: "BYTES", help: "Size at which the log file is rotated." },
  "log-rotate-duration": {
    kind: "string",
    value: "DURATION",
    help: "Age at which the log file is rotated.",
    default: "24h",
  },
  "log-rotate-max-files": {
    kind: "integer",
    value: "COUNT",
    help: "Number of rotated log files to keep: 0 for all, -1 for none.",
    default: 0,
  },
} as const;

const DESCRIPTIONS = {
  agent: `Logs in, and keeps a token, files and variables current until it gets SIGINT or SIGTERM. It runs the configuration files of Vault's and OpenBao's agents.

Render templates, and again when a secret changes:

  strongroom agent -config=/etc/strongroom-agent

Write the files once, as in an init container:

  strongroom agent -config=agent.hcl -exit-after-auth

Check a configuration before it is deployed:

  strongroom agent -config=agent.hcl -check`,
  proxy: `Serves the cluster's API on a local address until it gets SIGINT or SIGTERM. It can log in for its clients, and cache and renew their leases. It runs the configuration files of Vault's and OpenBao's proxies.

  strongroom proxy -config=proxy.hcl`,
};

/** The command `agent` or `proxy`. This file imports little, since the process stays for long and must be small. */
export function agentCommand(program: "agent" | "proxy"): Command {
  return defineCommand({
    usage: "-config=FILE [options]",
    description: `${DESCRIPTIONS[program]}\n\nFlags take precedence over variables, and variables over the configuration.`,
    flags: FLAGS,
    async run({ terminal, environment }, { flags }) {
      const options = { program, configPaths: flags.config, overrides: overridesOf(flags, environment), environment };
      const { checkAgent, configSources, runAgent } = await import("@strongroom/agent");
      if (!flags.check)
        return runAgent({ ...options, proxy: proxyFrom(environment), writeLog: (line) => terminal.error(line) });
      const { mistakes, warnings } = await checkAgent(configSources(options), options);
      for (const line of [...warnings.map((text) => `Warning: ${text}`), ...mistakes]) terminal.error(`${line}\n`);
      if (mistakes.length > 0)
        throw new LocalError(`Found ${mistakes.length} mistake${mistakes.length > 1 ? "s" : ""}.`);
      terminal.out("The configuration and its templates have no mistakes. Secrets and permissions were not checked.\n");
      return EXIT.ok;
    },
  });
}

function overridesOf(flags: FlagValues<typeof FLAGS>, environment: Context["environment"]): Overrides {
  const variable = (name: string): string | undefined => fromEnvironment(environment, name);
  const skipVerify = variable("SKIP_VERIFY");
  const retries = variable("MAX_RETRIES");
  const timeout = findVariable(environment, "CLIENT_TIMEOUT");
  const rotation = flags["log-rotate-duration"];
  const logRotateMs = rotation === undefined ? undefined : parseDurationMs(rotation);
  if (retries !== undefined && !/^\d{1,4}$/.test(retries))
    throw new LocalError("Invalid VAULT_MAX_RETRIES: give a whole number.");
  if (rotation !== undefined && !(Number(logRotateMs) >= 0)) {
    throw new LocalError(`Invalid value "${rotation}" for flag -log-rotate-duration: use a duration such as 24h.`);
  }
  return {
    address: flags.address ?? variable("ADDR"),
    namespace: flags.namespace ?? variable("NAMESPACE"),
    caCert: flags["ca-cert"] ?? variable("CACERT"),
    caCertBytes: variable("CACERT_BYTES"),
    caPath: flags["ca-path"] ?? variable("CAPATH"),
    clientCert: flags["client-cert"] ?? variable("CLIENT_CERT"),
    clientKey: flags["client-key"] ?? variable("CLIENT_KEY"),
    tlsServerName: flags["tls-server-name"] ?? variable("TLS_SERVER_NAME"),
    tlsSkipVerify: flags["tls-skip-verify"] || (skipVerify === undefined ? undefined : isTrue(skipVerify)),
    numRetries: retries === undefined ? undefined : Number(retries),
    timeoutMs: timeout && (parseTimeout(timeout) || MAX_TIMER_MS),
    exitAfterAuth: flags["exit-after-auth"] || undefined,
    logLevel: flags["log-level"] ?? variable("LOG_LEVEL"),
    logFormat: flags["log-format"] ?? variable("LOG_FORMAT"),
    logFile: flags["log-file"],
    logRotateBytes: flags["log-rotate-bytes"],
    logRotateMs,
    logRotateMaxFiles: flags["log-rotate-max-files"],
  };
}
