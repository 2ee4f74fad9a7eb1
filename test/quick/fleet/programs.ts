/** The library, `run` and the agent, each set up from files as its guide shows. All want the key `value` of `kv/web`. */
import { existsSync, readFileSync } from "node:fs";
import { setImmediate as turn } from "node:timers/promises";
import { Agent, parseAgentConfig, testParts } from "@strongroom/agent/testing";
import { connectionFrom, loginFrom, SecretFeed, sourceOf } from "@strongroom/cli/testing";
import { auth, type LoginMethod } from "@strongroom/client";
import { openServices } from "@strongroom/client/testing";
import { asError, type LogFields, silentLogger } from "@strongroom/runtime";
import type { Cluster, Link } from "./cluster.ts";
import { grpcChannel } from "./grpc-channel.ts";

export interface Setting {
  readonly cluster: Cluster;
  readonly link: Link;
  /** The one node that the program is given. */
  readonly node: string;
  readonly consumer: { readonly host: string; readonly instance: string };
  readonly path: (file: "ca" | "role-id" | "secret-id" | "token" | "output") => string;
  /** Receives what the program logs. */
  readonly say: (text: string) => void;
  /** Receives the errors that calls throw, which may repeat. */
  readonly fail: (text: string) => void;
}

export interface Program {
  /** Returns the value that the application has. */
  value(): string | undefined;
  /** Makes the call that the application makes for each of its own requests. */
  use?(): void;
  close?(): void;
}

export type Kind = "library" | "token file" | "run" | "agent";

export const PROGRAMS: Readonly<Record<Kind, (setting: Setting) => Promise<Program>>> = {
  library: (setting) =>
    library(
      setting,
      auth.approle({ roleId: { file: setting.path("role-id") }, secretId: { file: setting.path("secret-id") } }),
    ),
  "token file": (setting) => library(setting, auth.token({ file: setting.path("token") })),
  run,
  agent,
};

async function library(
  { cluster, link, node, consumer, path, say, fail }: Setting,
  login: LoginMethod,
): Promise<Program> {
  const services = await openServices(
    { auth: login, consumer, cache: true, onError: ({ message }) => say(message) },
    { ...link.parts, environment: { VAULT_ADDR: `https://${node}:8200`, VAULT_CACERT: path("ca") } },
    (address, trust) =>
      grpcChannel(cluster, link, { ...address, ca: () => (trust.kind === "ca" ? trust.pem() : undefined) }),
  );
  const kv = services.kv("kv");
  let value: string | undefined;
  const read = async (): Promise<void> => {
    value = (await kv.get<{ value: string }>("web"))?.data?.value;
  };
  return {
    value: () => value,
    use: () => void read().catch(({ message }: Error) => fail(message)),
    close: () => services.close(),
  };
}

async function run({ link, node, consumer, path, say }: Setting): Promise<Program> {
  const environment = { HOME: path("output"), VAULT_ADDR: `https://${node}:8200`, VAULT_CACERT: path("ca") };
  const context = { environment } as never;
  const login = [`role_id=@${path("role-id")}`, `secret_id=@${path("secret-id")}`];
  const feed = new SecretFeed({
    connection: connectionFrom(context, { header: [] } as never),
    login: loginFrom(context, { method: "approle", path: undefined, login }),
    consumer,
    follows: true,
    sources: [sourceOf("kv/web")],
    names: {},
    cache: undefined,
    sharesToken: false,
    openRollout: undefined,
    warn: say,
    parts: link.parts,
  });
  let variables = await feed.start();
  feed.onChange = async (changed) => {
    variables = changed;
  };
  return { value: () => variables.get("value") };
}

async function agent({ link, node, consumer, path, say }: Setting): Promise<Program> {
  const source = `
    vault { address = "https://${node}:8200", ca_cert = "${path("ca")}" }
    auto_auth {
      method "approle" {
        config = {
          role_id_file_path = "${path("role-id")}"
          secret_id_file_path = "${path("secret-id")}"
          remove_secret_id_file_after_reading = false
        }
      }
      sink "file" { config = { path = "${path("token")}" } }
    }
    template {
      destination = "${path("output")}"
      contents = "{{ with secret \\"kv/web\\" }}{{ .Data.data.value }}{{ end }}"
    }`;
  const config = parseAgentConfig([{ name: "agent.hcl", source }], {
    program: "agent",
    overrides: {},
    environment: {},
  });
  const log = (text: string, fields?: LogFields): void => say(`${text}: ${asError(fields?.["error"]).message}`);
  const logger = { ...silentLogger, warn: log, error: log };
  const started = new Agent("agent", config, { ...testParts(), ...link.parts, consumer, logger });
  const ended = started.run();
  // The agent loads a module, and time must not move meanwhile.
  while (started.health().templates.length === 0) await Promise.race([turn(), ended]);
  return { value: () => (existsSync(path("output")) ? readFileSync(path("output"), "utf8") : undefined) };
}
