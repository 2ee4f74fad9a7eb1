import { requireLinux } from "@strongroom/os";
import { type Command, defineCommand } from "../command.ts";
import { fromEnvironment } from "../input/environment.ts";
import { unsupported } from "../input/flags.ts";
import { configOverrides } from "./common/config-overrides.ts";
import { LOG_FLAGS } from "./common/log-flags.ts";

/** Runs the server in this process; all other commands are clients. */
export const server: Command = defineCommand({
  usage: "-config=FILE [-join=TOKEN] | -dev [options]",
  description: `Runs a server in the foreground until it gets SIGINT or SIGTERM.

Start a node with a configuration file:

  strongroom server -config=/etc/strongroom/config.json

Add a node to a running cluster:

  STRONGROOM_JOIN_TOKEN=srjoin.… strongroom server -config=node-1.json

Start a development server: one unsealed node over plain HTTP on loopback, with its data in memory:

  strongroom server -dev

VAULT_API_ADDR, VAULT_CLUSTER_ADDR, VAULT_RAFT_PATH and VAULT_RAFT_NODE_ID take precedence over the configuration.`,
  flags: {
    config: {
      kind: "list",
      value: "FILE",
      help: "Configuration file in HCL or JSON with Vault's keys, or a directory of such files. May be given more than once.",
    },
    join: {
      kind: "string",
      value: "TOKEN",
      help: "Join the cluster that created this token. Prefer the variable: other users can see a command line.",
      variable: "STRONGROOM_JOIN_TOKEN",
    },
    "non-voter": {
      kind: "switch",
      help: "Join as a permanent non-voter, which has all data and serves requests, but never counts for a quorum.",
      variable: "VAULT_RAFT_RETRY_JOIN_AS_NON_VOTER",
    },
    dev: {
      kind: "switch",
      help: "Development mode: one node, initialized and unsealed, that keeps nothing after it exits.",
    },
    "dev-root-token-id": {
      kind: "string",
      value: "ID",
      help: "Root token of the development server.",
      variable: "VAULT_DEV_ROOT_TOKEN_ID",
    },
    "dev-no-store-token": {
      kind: "switch",
      hasNoEffect: true,
      help: "Accepted for Vault's scripts: the root token is never stored.",
    },
    "dev-listen-address": {
      kind: "string",
      value: "HOST:PORT",
      help: "Address on which the development server listens.",
      default: "127.0.0.1:8200",
      variable: "VAULT_DEV_LISTEN_ADDRESS",
    },
    "dev-tls": { kind: "switch", help: "Development mode over HTTPS, with a generated certificate." },
    "dev-tls-cert-dir": {
      kind: "string",
      value: "DIRECTORY",
      help: "Directory in which -dev-tls creates its certificates, and finds them at the next start.",
      default: "a temporary directory",
    },
    "dev-cluster-json": {
      kind: "string",
      value: "FILE",
      help: "Write the development server's address, CA file and root token to this file.",
    },
    "dev-plugin-dir": {
      kind: "string",
      value: "DIRECTORY",
      help: "The development server's plugin_directory. Register its programs with plugin register.",
    },
    "exit-on-core-shutdown": {
      kind: "switch",
      hasNoEffect: true,
      help: "Accepted for Vault's scripts: a server always exits when it fails.",
    },
    "log-format": LOG_FLAGS["log-format"],
    ...unsupported(
      ["log-file", "log-rotate-bytes", "log-rotate-duration", "log-rotate-max-files"],
      "the server logs to standard error. Redirect that, or leave it to systemd or the container runtime.",
    ),
    ...unsupported(["recovery"], "see operator raft recover."),
    "log-level": LOG_FLAGS["log-level"],
  },
  async run({ terminal, environment }, { flags }) {
    const dev = flags.dev || flags["dev-tls"];
    if (!dev) requireLinux("A server with -config", "Use strongroom server -dev to try Strongroom here.");
    // Loading the server takes a while on a busy machine.
    terminal.out("==> Strongroom server is starting\n");
    const { runServer } = await import("@strongroom/server");
    const variable = fromEnvironment(environment, "RAFT_RETRY_JOIN_AS_NON_VOTER") || "false";
    const nonVoter = flags["non-voter"] || !["false", "0"].includes(variable);
    return runServer({
      configFiles: flags.config,
      joinToken: flags.join || fromEnvironment(environment, "JOIN_TOKEN"),
      dev,
      devTls: flags["dev-tls"],
      devTlsCertDir: flags["dev-tls-cert-dir"],
      devClusterJson: flags["dev-cluster-json"],
      devPluginDir: flags["dev-plugin-dir"],
      logFormat: flags["log-format"] ?? fromEnvironment(environment, "LOG_FORMAT"),
      devRootTokenId: flags["dev-root-token-id"] ?? fromEnvironment(environment, "DEV_ROOT_TOKEN_ID"),
      devListenAddress: flags["dev-listen-address"] ?? fromEnvironment(environment, "DEV_LISTEN_ADDRESS"),
      logLevel: flags["log-level"] ?? fromEnvironment(environment, "LOG_LEVEL"),
      overrides: { ...configOverrides(environment), nonVoter },
    });
  },
});
