/** Connections to MongoDB and Cassandra in the rest of the product. The drivers' own tests use the real servers. */
import { execFile } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { type AddressInfo, createServer, type Socket } from "node:net";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { promisify } from "node:util";
import { run } from "@strongroom/cli/testing";
import { makeServerCertificates } from "@strongroom/cluster";
import { issue, SERVICE_START_MS } from "@strongroom/network/testing";
import { nodeEntropy } from "@strongroom/runtime/node";
import { afterAll, beforeAll, expect, it, onTestFinished, vi } from "vitest";
import { DevServer } from "../dev-process.ts";

const execute = promisify(execFile);
const home = mkdtempSync(join(tmpdir(), "strongroom-databases-"));
const LOGIN = { username: "ada", password: "s3cret", allowed_roles: "*", verify_connection: false };
let server: DevServer;

const RESOURCES = `
terraform {
  required_providers {
    vault = { source = "hashicorp/vault" }
  }
}

resource "vault_mount" "managed" {
  path = "managed"
  type = "database"
}

resource "vault_database_secret_backend_connection" "documents" {
  backend           = vault_mount.managed.path
  name              = "documents"
  allowed_roles     = ["documents"]
  verify_connection = false

  mongodb {
    connection_url      = "mongodb://{{username}}:{{password}}@127.0.0.1:1/admin?replicaSet=main"
    username            = "ada"
    password            = "s3cret"
    write_concern       = jsonencode({ wmode = "majority", wtimeout = 5000 })
    tls_ca              = file("ca.pem")
    tls_certificate_key = file("client.pem")
  }

  # The provider expects to read this private key back, as from Vault.
  lifecycle {
    ignore_changes = [mongodb[0].tls_certificate_key]
  }
}

resource "vault_database_secret_backend_connection" "events" {
  backend           = vault_mount.managed.path
  name              = "events"
  verify_connection = false

  cassandra {
    hosts      = ["127.0.0.1", "::1"]
    port       = 1
    username   = "ada"
    password   = "s3cret"
    tls        = true
    pem_bundle = file("client.pem")
  }
}

resource "vault_database_secret_backend_role" "documents" {
  backend             = vault_mount.managed.path
  name                = "documents"
  db_name             = vault_database_secret_backend_connection.documents.name
  creation_statements = [jsonencode({ db = "admin", roles = [{ role = "read", db = "shop" }] })]
}
`;

beforeAll(async () => {
  server = await DevServer.start(home);
}, SERVICE_START_MS);

afterAll(async () => {
  await server.close();
  rmSync(home, { recursive: true });
});

async function command(line: string) {
  const environment = { VAULT_ADDR: server.address, VAULT_TOKEN: "root", VAULT_REMOTE_TOKEN: "root" };
  return run(line.split(" "), { environment });
}

it(
  "OpenTofu configures both, and its second plan is empty",
  async () => {
    const script = resolve(import.meta.dirname, "../../programs/opentofu.sh");
    const [tofu = "", provider] = (await execute(script)).stdout.split("\n");
    const { cert, key } = issue("client");
    const tofurc = `provider_installation {\n dev_overrides {\n "hashicorp/vault" = "${provider}"\n }\n}\n`;
    for (const [name, text] of Object.entries({
      "main.tf": RESOURCES,
      "ca.pem": cert,
      "client.pem": key + cert,
      tofurc,
    }))
      writeFileSync(join(home, name), text);
    const env = {
      HOME: home,
      TF_CLI_CONFIG_FILE: join(home, "tofurc"),
      VAULT_ADDR: server.address,
      VAULT_TOKEN: "root",
    };
    for (const step of ["apply -auto-approve", "plan -detailed-exitcode"]) {
      await execute(tofu, `${step} -input=false -no-color`.split(" "), { cwd: home, env }).catch((error) => {
        throw new Error(`tofu ${step}:\n${error.stdout}\n${error.stderr}`);
      });
    }
    expect((await server.ask("LIST", "managed/config"))["keys"]).toEqual(["documents", "events"]);
  },
  SERVICE_START_MS,
);

it("import brings OpenBao's connections to Cassandra, and names the secrets to enter", async () => {
  const bao = await DevServer.start(home, "OpenBao");
  onTestFinished(() => bao.close());
  const {
    certPem,
    keyPem,
    caPem: cert,
  } = makeServerCertificates({ hosts: ["client"], nowMs: Date.now(), entropy: nodeEntropy });
  // The command line sends every value as a text, which OpenBao stores as it is.
  const fields = { plugin_name: "cassandra-database-plugin", hosts: "127.0.0.1", port: "1", protocol_version: "4" };
  await bao.ask("POST", "sys/mounts/moved", { type: "database" });
  const plain = { insecure_tls: "false", connect_timeout: "7s", consistency: "LOCAL_QUORUM", pem_bundle: cert };
  await bao.ask("POST", "moved/config/plain", { ...fields, ...LOGIN, ...plain });
  await bao.ask("POST", "moved/config/keyed", { ...fields, ...LOGIN, pem_bundle: keyPem + certPem });
  for (const _run of [1, 2]) {
    const { code, out, err } = await command(`import -rate=0 -only=moved -format=json ${bao.address}`);
    expect({ code, ...JSON.parse(out).data }, err).toMatchObject({ code: 0, failed: {}, different: [] });
    expect(out).toContain("moved/config/keyed password=@FILE pem_bundle=@FILE");
  }
  expect(await server.ask("GET", "moved/config/plain")).toMatchObject({
    connection_details: { hosts: "127.0.0.1", port: 1, insecure_tls: false, connect_timeout: 7, pem_bundle: cert },
  });
  expect(await server.ask("GET", "moved/config/keyed")).toMatchObject({ connection_details: { tls: true } });
});

it.each([
  ["mongodb", (host: string) => ({ connection_url: `mongodb://${host}/?connectTimeoutMS=600000` })],
  ["cassandra", (hosts: string) => ({ hosts, connect_timeout: 600 })],
])("a server of %s that hangs delays only its own mount", async (name, fieldsFor) => {
  const sockets: Socket[] = [];
  const silent = createServer((socket) => sockets.push(socket.on("error", () => undefined)));
  await once(silent.listen(0, "127.0.0.1"), "listening");
  const fields = fieldsFor(`127.0.0.1:${(silent.address() as AddressInfo).port}`);
  await server.ask("POST", `sys/mounts/${name}`, { type: "database" });
  await server.ask("POST", `${name}/config/main`, { plugin_name: `${name}-database-plugin`, ...LOGIN, ...fields });
  await server.ask("POST", `${name}/roles/app`, { db_name: "main", creation_statements: '{"roles": ["read"]}' });
  let ended = 0;
  const waiting = Array.from({ length: 20 }, () => command(`read ${name}/creds/app`).finally(() => ended++));
  await vi.waitFor(() => expect(sockets.length).toBeGreaterThan(0), 20_000);
  await server.ask("POST", "cubbyhole/other", { name });
  expect([await server.ask("GET", "cubbyhole/other"), ended]).toEqual([{ name }, 0]);
  silent.close();
  for (const socket of sockets) socket.destroy();
  for (const { err } of await Promise.all(waiting)) expect(err).toContain('database connection "main": the server ');
});
