/** A development server and PostgreSQL for the tests of the agent. Each test has its own folder, role and secrets. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Service } from "@strongroom/network/testing";
import { PostgresClient } from "@strongroom/secrets/testing";
import { afterAll, beforeAll, type TestContext } from "vitest";
import { DevServer } from "../dev-process.ts";
import { AgentProcess } from "./agent-process.ts";

export const LISTENER = 'listener "tcp" {\n address = "127.0.0.1:0"\n tls_disable = true\n}\n';
export const SINK = 'sink "file" { config = { path = "sink" } }';

const POLICY = `
path "secret/*" { capabilities = ["create", "read", "update", "list"] }
path "secret/data/denied" { capabilities = ["deny"] }
path "database/creds/*" { capabilities = ["read"] }
path "pki/issue/*" { capabilities = ["update"] }
path "auth/token/create" { capabilities = ["update"] }
path "sys/monitor" { capabilities = ["read", "sudo"] }
path "sys/leases/revoke" { capabilities = ["update"] }`;

export interface Scene {
  /** The name of the test's AppRole, database role and KV secret. */
  readonly name: string;
  path(file: string): string;
  /** The blocks `vault` and `auto_auth`. `inside` continues the latter. */
  login(inside?: string, options?: { readonly address?: string; readonly method?: string }): string;
  start(config: string, options?: ConstructorParameters<typeof AgentProcess>[2]): AgentProcess;
  put(value: string): Promise<unknown>;
  /** A template that renders the value of `put`. */
  readonly value: string;
  /** A template that renders `USER PASSWORD`. */
  readonly credential: string;
  users(): Promise<unknown[]>;
}

/** Create it at the top of a test file. */
export class AgentWorld {
  readonly postgres: PostgresClient;
  readonly #home = mkdtempSync(join(tmpdir(), "strongroom-agent-"));
  #server: DevServer | undefined;
  #scenes = 0;

  constructor() {
    const service = new Service("postgres", (port) => new PostgresClient(() => port).query("SELECT 1"));
    this.postgres = new PostgresClient(() => service.port);
    beforeAll(() => this.#start(), 180_000);
    afterAll(async () => {
      await this.#server?.close();
      rmSync(this.#home, { recursive: true, force: true });
    });
  }

  get server(): DevServer {
    if (this.#server === undefined) throw new Error("the server has not started");
    return this.#server;
  }

  async scene({ onTestFinished }: TestContext, { token = {}, lease = {} } = {}): Promise<Scene> {
    const { server } = this;
    const name = `r${this.#scenes++}x`;
    const folder = join(this.#home, name);
    const role = `auth/approle/role/${name}`;
    const put = (value: string): Promise<unknown> => server.ask("POST", `secret/data/${name}`, { data: { value } });
    const creation = `CREATE USER "{{name}}" PASSWORD '{{password}}'`;
    mkdirSync(folder);
    await server.ask("POST", role, { token_policies: "app", token_ttl: "1h", ...token });
    await server.ask("POST", `database/roles/${name}`, {
      db_name: "main",
      creation_statements: creation,
      default_ttl: "10m",
      ...lease,
    });
    await put("first");
    writeFileSync(join(folder, "role-id"), `${(await server.ask("GET", `${role}/role-id`))["role_id"]}`);
    writeFileSync(join(folder, "secret-id"), `${(await server.ask("POST", `${role}/secret-id`, {}))["secret_id"]}\n`);
    const files = 'role_id_file_path = "role-id", secret_id_file_path = "secret-id"';
    const approle = `method "approle" { config = { ${files}, remove_secret_id_file_after_reading = false } }`;
    return {
      name,
      put,
      path: (file) => join(folder, file),
      login: (inside = "", { address = server.address, method = approle } = {}) =>
        `vault { address = "${address}" }\nauto_auth {\n ${method}\n ${inside}\n}\n`,
      start(config, options) {
        const agent = new AgentProcess(folder, config, options);
        onTestFinished(async () => void (await agent.stop()), 60_000);
        return agent;
      },
      value: `{{ with secret "secret/${name}" }}{{ .Data.data.value }}{{ end }}`,
      credential: `{{ with secret "database/creds/${name}" }}{{ .Data.username }} {{ .Data.password }}{{ end }}`,
      users: async () => (await this.postgres.users()).filter((user) => String(user).includes(`-${name}-`)),
    };
  }

  async #start(): Promise<void> {
    const server = await DevServer.start(this.#home);
    this.#server = server;
    await this.postgres.query("CREATE ROLE admin SUPERUSER LOGIN PASSWORD 'first'");
    await server.ask("POST", "sys/policies/acl/app", { policy: POLICY });
    await server.ask("POST", "sys/auth/approle", { type: "approle" });
    await server.ask("POST", "sys/mounts/database", { type: "database" });
    const login = { connection_url: this.postgres.url, username: "admin", password: "first" };
    await server.ask("POST", "database/config/main", {
      plugin_name: "postgresql-database-plugin",
      allowed_roles: "*",
      ...login,
    });
  }
}
