/** Runs the commands of docs/clients/grpc.md that build and run the examples in Go and Python, against three nodes. */
import { execFile } from "node:child_process";
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { delimiter, dirname, join, resolve } from "node:path";
import { rootCertificates } from "node:tls";
import { promisify } from "node:util";
import type { LocalCluster } from "@strongroom/cli";
import { SERVICE_START_MS } from "@strongroom/network/testing";
import { present } from "@strongroom/runtime";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { tool } from "../kubernetes/kubernetes-clients.ts";
import { commandAt, threeNodes } from "../three-nodes.ts";

type Variables = Readonly<Record<string, string | undefined>>;

const LANGUAGES = ["go", "python"];
/** The folders that the commands create. A developer may have them in the checkout. */
const GENERATED = /docs\/examples\/\w+\/(bin|gen|strongroom|\.venv)$/;

const root = resolve(import.meta.dirname, "../../..");
const execute = promisify(execFile);
const clone = mkdtempSync(join(tmpdir(), "strongroom-grpc-examples-"));
const page = readFileSync(join(root, "docs/clients/grpc.md"), "utf8");
const blocks = [...page.matchAll(/^```\w+\n(.*?)^```$/gms)].map(([, text = ""]) => text);
/** Has the settings of Go and pip, but none that could name a developer's own cluster. */
const machine = Object.fromEntries(
  Object.entries(process.env).filter(([name]) => !/^(VAULT_|BAO_|STRONGROOM_|ROLE_ID$|SECRET_ID$)/.test(name)),
);
let cluster: LocalCluster;
let follower = 0;
let path = "";

threeNodes(async (up) => {
  cluster = up;
  follower = ((await up.leader()) + 1) % 3;
});

beforeAll(async () => {
  path = [join(root, "node_modules/.bin"), dirname(await tool("go")), process.env["PATH"]].join(delimiter);
  for (const folder of ["proto", "docs/examples"]) {
    cpSync(join(root, folder), join(clone, folder), { recursive: true, filter: (file) => !GENERATED.test(file) });
  }
  await Promise.all(LANGUAGES.map((language) => shell(commandsOf(language).slice(0, -1).join("\n"))));
}, SERVICE_START_MS);

afterAll(() => rmSync(clone, { recursive: true, force: true }));

function blockWith(text: string): string {
  return present(
    blocks.find((block) => block.includes(text)),
    `the page has a block with ${text}`,
  );
}

/** Returns the documented lines: the first enters the example's folder, and the last runs it. */
function commandsOf(language: string): readonly string[] {
  return blockWith(`cd docs/examples/${language}`).trimEnd().split("\n");
}

async function shell(script: string, variables: Variables = {}): Promise<string> {
  // Without cgo, Go needs no C compiler and shares its build cache with the tools of other tests.
  const env = { ...machine, PATH: path, CGO_ENABLED: "0", VAULT_CACERT: cluster.caCertificateFile, ...variables };
  return (await execute("sh", ["-ec", script], { cwd: clone, env })).stdout;
}

describe.each(LANGUAGES)("the example in %s", (language) => {
  const commands = commandsOf(language);
  const printed = (version: number) => blockWith("wrote version 1").replace("version 1", `version ${version}`);
  const run = (variables: Variables, node = follower) =>
    shell(`${commands[0]}\n${commands.at(-1)}`, {
      STRONGROOM_GRPC_ADDR: cluster.nodes[node]?.grpcAddress,
      ...variables,
    });

  /** Creates the documented role, and returns the variables that its commands export for a login. */
  async function createRole(namespace?: string): Promise<Variables> {
    const output = await shell(`${blockWith("auth enable approle")}echo "$ROLE_ID $SECRET_ID"`, {
      VAULT_ADDR: cluster.nodes[follower]?.apiAddress,
      VAULT_TOKEN: cluster.rootToken,
      VAULT_NAMESPACE: namespace,
    });
    const [roleId, secretId] = output.trimEnd().split(/\s/).slice(-2);
    return { ROLE_ID: roleId, SECRET_ID: secretId, VAULT_NAMESPACE: namespace };
  }

  const command = (line: string) => commandAt(cluster, follower, line);
  let role: Variables;

  beforeAll(async () => {
    role = await createRole();
  });

  afterAll(async () => {
    await command("auth disable approle");
    await command("kv metadata delete secret/grpc-example");
  });

  it("prints the documented lines with AppRole on the leader, and with a narrow token on a follower", async () => {
    expect(await run(role, await cluster.leader())).toBe(printed(1));
    const token = await command("token create -policy=grpc-example -no-default-policy -field=token");
    expect(await run({ VAULT_TOKEN: token })).toBe(printed(2));
    expect(await command("kv get -field=greeting secret/grpc-example")).toBe("hello");
  });

  it("logs in and writes in a namespace", async () => {
    await command(`namespace create ${language}`);
    await command(`secrets enable -namespace=${language} -path=secret kv-v2`);
    expect(await run(await createRole(language))).toBe(printed(1));
    expect(await command(`kv get -namespace=${language} -field=greeting secret/grpc-example`)).toBe("hello");
  });

  it("fails with the server's message if the login or the token is refused", async () => {
    await expect(run({ ...role, SECRET_ID: "wrong" })).rejects.toThrow(/invalid role or secret ID/i);
    const token = await command("token create -policy=default -field=token");
    await expect(run({ VAULT_TOKEN: token })).rejects.toThrow("permission denied");
  });

  it("refuses a node whose certificate is from another CA", async () => {
    const file = join(clone, "other-ca.pem");
    writeFileSync(file, present(rootCertificates[0], "Node has public CAs"));
    await expect(run({ ...role, VAULT_CACERT: file })).rejects.toThrow(/unknown authority|CERTIFICATE_VERIFY_FAILED/);
  });
});
