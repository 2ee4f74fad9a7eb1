/** The steps of the page "On your laptop". */
import assert from "node:assert/strict";
import { copyFileSync, existsSync, readFileSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { present } from "@strongroom/runtime";
import { eventually } from "@strongroom/runtime/testing";
import { blocksOf, replaced } from "../../services/docs/guide.ts";
import { released } from "../install/ways.ts";
import { type Laptop, Script, type } from "./laptop.ts";
import { asAdministrator, type Server } from "./servers.ts";

const PAGE = "docs/start/laptop.md";
const PASSWORD = "first-s3cret";
const PATIENCE = { timeoutMs: 180_000 };
/** Prints what it has got. With the file `stay` it goes on, on a port that a process left over by a restart would keep. */
const APPLICATION = `const fs = require("node:fs");
const file = process.env.password_FILE;
const report = () => console.log("got", file ? fs.readFileSync(file, "utf8") + " in " + file : process.env.password);
if (!fs.existsSync("stay")) report();
else {
  const server = require("node:net").createServer().listen(Number(fs.readFileSync("stay", "utf8")), "127.0.0.1", () => {
    fs.writeFileSync("stay", String(server.address().port));
    report();
  });
}
`;

const block = (heading: string, language: string): string =>
  present(blocksOf(`../../${PAGE}`, { heading, language })[0], `"${heading}" has a block of ${language}`);

export async function install(laptop: Laptop, root: string): Promise<void> {
  const archive = await released(root, new RegExp(String.raw`-${laptop.system}\.(?:tar\.gz|zip)$`));
  copyFileSync(archive, join(laptop.home, basename(archive)));
  const commands = block("Install", laptop.language).replaceAll("macos-arm64", laptop.system);
  const printPath = laptop.language === "sh" ? 'echo "$PATH"' : "[Console]::WriteLine($env:Path)";
  laptop.keepPath((await type(laptop, `${commands}${printPath}`)).trim());
  assert.match(await type(laptop, "strongroom version"), /^Strongroom /);
}

/** Returns the steps after the installation by their titles. Each needs those before it. */
export function stepsOfPage(laptop: Laptop, server: Server): Readonly<Record<string, () => Promise<void>>> {
  const administrator = asAdministrator(laptop, server);
  const trust = replaced(block("Trust the cluster", laptop.language), {
    "https://node-0.example.org:8200": server.address,
  });
  const variables = trust.replace("strongroom status\n", "");
  const [plain, masked, withFiles, restarting] = block("Run a program", "sh").split("\n");
  const inHome = (name: string): string => join(laptop.home, name);
  return {
    async "trust the cluster"() {
      copyFileSync(present(server.caFile, "the server has TLS"), inHome("strongroom-ca.crt"));
      assert.match(await type(laptop, trust), /^Sealed +false$/m);
    },
    async "log in"() {
      await type(administrator, "strongroom write auth/userpass/users/ann password=ann-s-password");
      await type(administrator, `strongroom kv put secret/shop/db password=${PASSWORD}`);
      assert.match(await type(laptop, variables + block("Log in", "sh"), "ann-s-password\r\n"), /Success/);
    },
    async run() {
      writeFileSync(inHome("package.json"), JSON.stringify({ scripts: { start: "node application.cjs" } }));
      writeFileSync(inHome("application.cjs"), APPLICATION);
      assert.match(await type(laptop, variables + plain), new RegExp(`^got ${PASSWORD}$`, "m"));
    },
    async "run -mask"() {
      assert.match(await type(laptop, variables + masked), /^got \*\*\*$/m);
    },
    async "run -files"() {
      const output = await type(laptop, variables + withFiles);
      const [, value, file] = /^got (\S+) in (.+)$/m.exec(output) ?? [];
      assert.equal(value, PASSWORD, output);
      writeFileSync(inHome("exists.cjs"), `console.log(require("node:fs").existsSync(${JSON.stringify(file)}));`);
      assert.equal(await type(laptop, `${variables}strongroom run secret/shop/ -- node exists.cjs`), "false\n");
    },
    async "run -on-change"() {
      writeFileSync(inHome("stay"), "0");
      await using running = new Script(laptop, variables + restarting);
      await eventually(() => assert.match(running.output, new RegExp(`^got ${PASSWORD}$`, "m")), PATIENCE);
      await type(administrator, "strongroom kv put secret/shop/db password=second-s3cret");
      await eventually(() => assert.match(running.output, /^got second-s3cret$/m), PATIENCE);
    },
    ...(laptop.language === "powershell" && {
      async "run a .cmd script, with its arguments and its exit code"() {
        const printing = "console.log(JSON.stringify([process.env.password, ...process.argv.slice(2)]));";
        writeFileSync(inHome("arguments.cjs"), printing);
        writeFileSync(inHome("report.cmd"), "@node arguments.cjs %*\r\n@exit /b 3\r\n");
        const command = String.raw`strongroom run secret/shop/ -- .\report 'a b' 'c&d' '100%' '%OS%'`;
        assert.deepEqual(await new Script(laptop, variables + command).ended, {
          code: 3,
          output: `${JSON.stringify(["second-s3cret", "a b", "c&d", "100%", "%OS%"])}\n`,
        });
      },
      async "files in UTF-16"() {
        const output = await type(laptop, variables + block("PowerShell", "powershell"));
        assert.equal(readFileSync(inHome("shop.env")).toString("hex", 0, 2), "fffe");
        assert.ok(existsSync(inHome("greeting.txt")), output);
        assert.equal(readFileSync(inHome("greeting.txt"), "utf8").trim(), "grüße");
      },
    }),
  };
}
