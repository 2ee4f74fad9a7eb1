/** The package of the Node library in a CommonJS project: required, compiled by TypeScript, and bundled. */
import assert from "node:assert/strict";
import { mkdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { run } from "./command.ts";
import { environment } from "./trials.ts";
import { released } from "./ways.ts";

/** TypeScript 5 still has the resolution that `"module": "commonjs"` implies, which does not read `exports`. */
const TOOLS = ["esbuild@0.28.2", "webpack@5.114.5", "typescript@5.9.3", "@types/node@26.6.6"];

/** The login by AWS loads the one part of the library that `connect` does not. */
const APPLICATION = `import { auth, CallError, StrongroomClient } from "@strongroom/client";

async function main(): Promise<void> {
  const login = await auth.aws({ accessKey: "id", secretKey: "key" })();
  if (!JSON.stringify(login).includes("iam_request_headers")) throw new Error("the login has no signature");
  const client = await StrongroomClient.connect();
  const secret = await client.kv("secret").get<{ user: string }>("app");
  // @ts-expect-error This is no error if the types are missing.
  const _count: number | undefined = secret?.data?.user;
  const refusal: unknown = await client.logical.write("nowhere/app", {}).catch((error: unknown) => error);
  if (!(refusal instanceof CallError)) throw new Error(\`unexpected \${refusal}\`);
  process.stdout.write(secret?.data?.user ?? "");
  client.close();
}
void main();
`;

const WEBPACK = `const [entry, path, mode] = process.argv.slice(2);
require("webpack")({ mode, target: "node", entry, output: { path } }, (error, stats) => {
  if (error || stats.hasErrors() || stats.hasWarnings()) throw error ?? new Error(stats.toString("errors-warnings"));
});
`;

const BOTH = `import("@strongroom/client").then(({ CallError }) =>
  require("node:assert").equal(CallError, require("@strongroom/client").CallError),
);`;

export async function tryProjects(root: string, folder: string, address: string): Promise<void> {
  const cwd = join(folder, "commonjs");
  const home = join(folder, "home");
  const tool = (name: string, ...args: string[]) => run(join(cwd, "node_modules/.bin", name), args, { cwd });
  const expectRead = async (...args: string[]): Promise<void> =>
    assert.equal(await run("node", args, { cwd, env: environment(home, address) }), "alice", args.join(" "));
  await mkdir(cwd);
  const files = { "package.json": "{}", "app.ts": APPLICATION, "app.mts": APPLICATION, "webpack.js": WEBPACK };
  for (const [name, text] of Object.entries(files)) await writeFile(join(cwd, name), text);
  await run("npm", ["install", "--prefer-offline", await released(root, /^strongroom-client-.*\.tgz$/), ...TOOLS], {
    cwd,
  });

  const strict = ["--strict", "--target", "es2022", "--types", "node"];
  await tool("tsc", ...strict, "--module", "node16", "app.ts", "app.mts");
  await tool("tsc", ...strict, "--module", "commonjs", "app.ts");
  await expectRead("app.js");
  await expectRead("app.mjs");
  // Like Jest, which cannot require an ES module.
  await expectRead("--no-experimental-require-module", "app.js");
  await run("node", ["--eval", BOTH], { cwd });

  // The bundles lie outside the project, so they cannot find its packages.
  for (const entry of ["app.js", "app.mjs"]) {
    for (const [format, extension] of Object.entries({ cjs: "cjs", esm: "mjs" })) {
      const file = join(home, "esbuild", `${entry}.${extension}`);
      const strictly = "--log-override:empty-import-meta=error";
      await tool("esbuild", entry, "--bundle", "--platform=node", `--format=${format}`, `--outfile=${file}`, strictly);
      await expectRead(file);
    }
  }
  // Minifying takes most of the time, so only one bundle is made for production.
  for (const [entry, mode] of Object.entries({ "app.js": "none", "app.mjs": "production" })) {
    await run("node", ["webpack.js", `./${entry}`, join(home, "webpack", mode), mode], { cwd });
    await expectRead(join(home, "webpack", mode, "main.js"));
  }
}
