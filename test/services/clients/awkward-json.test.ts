/** The commands keep the values of a secret, and the spelling of its numbers. */
import { execFileSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { run } from "@strongroom/cli/testing";
import { CHILD_ENVIRONMENT } from "@strongroom/network/testing";
import fc from "fast-check";
import { expect, it } from "vitest";
import { ALL_AWKWARD, awkwardMembers, jsonOf, type Members, spellingOf } from "../../quick/clients/awkward-json.ts";
import { DevApi } from "../dev-api.ts";
import { STRONGROOM } from "../guarantees/server-process.ts";

const api = new DevApi();
let count = 0;

async function command(line: string, input = ""): Promise<string> {
  const environment = { ...api.environment, VAULT_PASSPHRASE: "a passphrase for this test" };
  const { code, out, err } = await run(line.split(" "), { environment, input });
  expect(code, `${line}: ${err}`).toBe(0);
  return out;
}

async function stored(path: string, ...inside: readonly string[]): Promise<string> {
  const response = await fetch(`${api.environment.VAULT_ADDR}/v1/${path}`, { headers: { "X-Vault-Token": "root" } });
  return spellingOf(await response.text(), "data", ...inside);
}

function forAll(check: (members: Members, name: string) => Promise<void>): Promise<void> {
  const property = fc.asyncProperty(awkwardMembers, (members) => check(members, `s${++count}`));
  return fc.assert(property, { seed: 1, numRuns: 15, examples: [[ALL_AWKWARD]] });
}

const withPort = (members: Members, port: number): string => jsonOf([...members, ["port", `"${port}"`]]);
const dataOf = (read: string): string => spellingOf(read, "data", "data");

it("a change of one key leaves the others as they were written", async () => {
  const policy = 'path "secret/data/*" { capabilities = ["read", "update"] }';
  await api.write("sys/policies/acl/no-patch", { policy });
  const token = (await api.write("auth/token/create", { policies: ["no-patch"] })).auth.client_token;
  await forAll(async (members, name) => {
    const path = `secret/${name}`;
    const read = () => command(`kv get -format=json ${path}`);
    const changes: readonly ((port: number) => Promise<unknown>)[] = [
      (port) => command(`kv put ${path} -`, withPort(members, port)),
      (port) => command(`kv put ${path} - port=${port}`, jsonOf(members)),
      (port) => command(`kv patch ${path} port=${port}`),
      (port) => command(`kv patch -method=rw ${path} port=${port}`),
      (port) => run(["kv", "patch", path, `port=${port}`], { environment: { ...api.environment, VAULT_TOKEN: token } }),
      async (port) => {
        const printed = await command(`read -format=json -field=data secret/data/${name}`);
        await command(`kv put ${path} -`, printed.replace(`"port": "${port - 1}"`, `"port": "${port}"`));
      },
      (port) => command(`write secret/data/${name} -`, `{"data":${withPort(members, port)}}`),
    ];
    for (const [port, change] of changes.entries()) {
      await change(port);
      const expected = spellingOf(withPort(members, port));
      expect([await stored(`secret/data/${name}`, "data"), dataOf(await read())]).toEqual([expected, expected]);
    }
    await command(`kv rollback -version=1 ${path}`);
    expect(await stored(`secret/data/${name}`, "data")).toBe(spellingOf(withPort(members, 0)));
  });
}, 120_000);

it("a value that is given as JSON is stored as it was written", () =>
  forAll(async (members, name) => {
    await command(`kv put -json=__proto__ secret/${name} __proto__=-`, jsonOf(members));
    expect(await stored(`secret/data/${name}`, "data")).toBe(spellingOf(jsonOf([["__proto__", jsonOf(members)]])));
  }));

it("a copy, an export with its import, a template and a program get the secret as it was written", async () => {
  const [json, file, template] = [jsonOf(ALL_AWKWARD), join(api.home, "export.age"), join(api.home, "all.tpl")];
  await command("secrets enable -path=moved -version=2 kv");
  await command("kv put moved/a -", json);
  await command("kv copy moved/a moved/b");
  await command(`export -only=moved/ ${file}`);
  await command("secrets disable moved");
  await command(`import ${file}`);
  for (const name of ["a", "b"]) expect(await stored(`moved/data/${name}`, "data")).toBe(spellingOf(json));

  writeFileSync(template, '{{ with secret "moved/a" }}{{ toJSON .Data.data }}{{ end }}');
  // The harness has one character for each byte of such output.
  expect(spellingOf(Buffer.from(await command(`render ${template}`), "latin1").toString())).toBe(spellingOf(json));
  await command("kv put moved/c -", jsonOf([["__proto__", json]]));
  const args = [STRONGROOM, "run", "moved/c", "--", "/usr/bin/env"];
  const printed = execFileSync(process.execPath, args, {
    env: { ...CHILD_ENVIRONMENT, ...api.environment },
    encoding: "utf8",
  });
  expect(spellingOf(/^__proto__=(.*)$/im.exec(printed)?.[1] ?? "null")).toBe(spellingOf(json));
}, 120_000);
