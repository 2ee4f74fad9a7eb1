/**
 * The library, `run` and the agent, each set up from files as its guide shows. All want the key `value` of `kv/web` and a
 * database user. `run` and the agent also want the key `password` of `kv/mail`.
 */
import { existsSync, readFileSync } from "node:fs";
import { setImmediate as turn } from "node:timers/promises";
import { Agent, parseAgentConfig, testParts } from "@strongroom/agent/testing";
import { connectionFrom, loginFrom, SecretFeed, sourceOf } from "@strongroom/cli/testing";
import { auth, type LoginMethod, type Rotating } from "@strongroom/client";
import { openServices } from "@strongroom/client/testing";
import { asError, type LogFields, silentLogger } from "@strongroom/runtime";
import type { Cluster, Link } from "./cluster.ts";
import { grpcChannel } from "./grpc-channel.ts";

export interface Setting {
  readonly cluster: Cluster;
  readonly link: Link;
  /** The hosts that the program is given. */
  readonly nodes: readonly string[];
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
  /** Returns the name of its database user. */
  user(): string | undefined;
  mail?(): string | undefined;
  /** Makes the call that the application makes for each of its own requests. */
  use?(): void;
  close?(): void;
}

export type Kind = "library" | "token file" | "run" | "job" | "agent";

export const MAIL = "the password of the mail server";

export const PROGRAMS: Readonly<Record<Kind, (setting: Setting) => Promise<Program>>> = {
  library: (setting) =>
    library(
      setting,
      auth.approle({ roleId: { file: setting.path("role-id") }, secretId: { file: setting.path("secret-id") } }),
    ),
  "token file": (setting) => library(setting, auth.token({ file: setting.path("token") })),
  run: (setting) => run(setting, { follows: true, paths: ["kv/web", "MAIL=kv/mail#password", "database/creds/shop"] }),
  job: (setting) => run(setting, { follows: false, paths: ["database/creds/shop"] }),
  agent,
};

async function library(
  { cluster, link, nodes, consumer, path, say, fail }: Setting,
  login: LoginMethod,
): Promise<Program> {
  const services = await openServices(
    { auth: login, consumer, cache: true, onError: ({ message }) => say(message) },
    { ...link.parts, environment: { VAULT_ADDR: addressesOf(nodes), VAULT_CACERT: path("ca") } },
    (address, trust) =>
      grpcChannel(cluster, link, { ...address, ca: () => (trust.kind === "ca" ? trust.pem() : undefined) }),
  );
  const kv = services.kv("kv");
  let value: string | undefined;
  let users: Rotating | undefined;
  let isAsking = false;
  const logInToDatabase = async (): Promise<void> => {
    if (users !== undefined || isAsking) return;
    isAsking = true;
    try {
      users = await services.database("database").rotating("shop");
    } finally {
      isAsking = false;
    }
  };
  const read = async (): Promise<void> => {
    value = (await kv.get<{ value: string }>("web"))?.data?.value;
  };
  return {
    value: () => value,
    user: () => users?.current.username,
    use: () => void Promise.all([read(), logInToDatabase()]).catch(({ message }: Error) => fail(message)),
    close: () => services.close(),
  };
}

async function run(
  { link, nodes, consumer, path, say }: Setting,
  { follows, paths }: { readonly follows: boolean; readonly paths: readonly string[] },
): Promise<Program> {
  const environment = { HOME: path("output"), VAULT_ADDR: addressesOf(nodes), VAULT_CACERT: path("ca") };
  const context = { environment } as never;
  const login = [`role_id=@${path("role-id")}`, `secret_id=@${path("secret-id")}`];
  const feed = new SecretFeed({
    connection: connectionFrom(context, { header: [] } as never),
    login: loginFrom(context, { method: "approle", path: undefined, login }),
    consumer,
    follows,
    sources: paths.map(sourceOf),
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
  return {
    value: () => variables.get("value"),
    user: () => variables.get("username"),
    mail: () => variables.get("MAIL"),
  };
}

async function agent({ link, nodes, consumer, path, say }: Setting): Promise<Program> {
  const source = `
    vault { address = "${addressesOf(nodes)}", ca_cert = "${path("ca")}" }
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
    }
    template {
      destination = "${path("output")}.user"
      contents = "{{ with secret \\"database/creds/shop\\" }}{{ .Data.username }}{{ end }}"
    }
    template {
      destination = "${path("output")}.mail"
      contents = "{{ with secret \\"kv/mail\\" }}{{ .Data.data.password }}{{ end }}"
      error_on_missing_key = true
    }`;
  const config = parseAgentConfig([{ name: "agent.hcl", source }], {
    program: "agent",
    overrides: {},
    environment: {},
  });
  const log = (text: string, fields?: LogFields): void =>
    say(`${text}: ${JSON.stringify({ ...fields, error: asError(fields?.["error"]).message })}`);
  const logger = { ...silentLogger, warn: log, error: log };
  const started = new Agent("agent", config, { ...testParts(), ...link.parts, consumer, logger });
  const ended = started.run();
  // The agent loads a module, and time must not move meanwhile.
  while (started.health().templates.length === 0) await Promise.race([turn(), ended]);
  const read = (file: string) => () => (existsSync(file) ? readFileSync(file, "utf8") : undefined);
  return { value: read(path("output")), user: read(`${path("output")}.user`), mail: read(`${path("output")}.mail`) };
}

function addressesOf(nodes: readonly string[]): string {
  return nodes.map((node) => `https://${node}:8200`).join(",");
}
