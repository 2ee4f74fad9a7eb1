/** `npm run verify` in a small repository of its own, with the real vitest. Its static checks are empty. */
import { spawnSync } from "node:child_process";
import { cpSync, mkdirSync, mkdtempSync, realpathSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname } from "node:path";
import { afterAll, afterEach, beforeAll, describe, expect, it } from "vitest";
import { git, ROOT } from "../repository.ts";
import { changeOf } from "./change.ts";

const home = realpathSync(mkdtempSync(`${tmpdir()}/verify-`));
const [first, second] = [`${home}/first`, `${home}/second`];
const SOURCE = "packages/shop/src/prices.ts";
const PRICES =
  "export const net = () => 1; export const gross = () => 2; const table = () => 3; export const T = table();";

const testOf = (body: string) => `import { expect, it } from "vitest"; import { net, gross } from "./prices.ts";
  import { readFileSync } from "node:fs"; import { execFileSync } from "node:child_process"; it("holds", () => { ${body} });`;

function write(root: string, files: Record<string, string>) {
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(`${root}/${path}`), { recursive: true });
    writeFileSync(`${root}/${path}`, text);
  }
}

function commit(root: string) {
  git(root, "add", "--all");
  git(root, "-c", "user.name=test", "-c", "user.email=test@example.com", "commit", "--no-gpg-sign", "-m", "step");
}

const verify = (cwd: string, ...args: string[]) =>
  spawnSync(process.execPath, ["--conditions=source", "test/tools/verify/main.ts", ...args], { cwd, encoding: "utf8" });

const listed = () => verify(second, "--list").stdout.match(/\w+(?=\.test\.ts)/g);

beforeAll(() => {
  for (const path of ["test/tools", "test/programs/metadata-servers.ts", "vitest.config.ts"])
    cpSync(`${ROOT}/${path}`, `${first}/${path}`, { recursive: true, filter: (file) => !file.endsWith(".test.ts") });
  symlinkSync(`${ROOT}/node_modules`, `${home}/node_modules`);
  write(first, {
    ".gitignore": "node_modules",
    "package.json": '{ "type": "module" }',
    "package-lock.json": '{ "packages": {} }',
    "test/tools/check/checks.ts": "export const CHECKS = [], runChecks = () => [], succeeds = () => false;",
    "test/services/shop/served.test.ts": "",
    "test/services/other/unrelated.test.ts": "",
    "docs/page.md": "text",
    [SOURCE]: PRICES,
    "packages/shop/src/program.ts": 'import "./library.ts";',
    "packages/shop/src/library.ts": "",
    "packages/shop/src/net.test.ts": testOf("expect(net()).toBe(1)"),
    "packages/shop/src/gross.test.ts": testOf("expect(gross()).toBe(2)"),
    "packages/shop/src/page.test.ts": testOf('readFileSync("docs/page.md")'),
    "packages/shop/src/child.test.ts": testOf('execFileSync(process.execPath, ["packages/shop/src/program.ts"])'),
  });
  git(first, "init", "--initial-branch=main");
  commit(first);
  git(first, "worktree", "add", second);
  expect(verify(first)).toMatchObject({ status: 0, stdout: expect.stringContaining("to run: 4 of 4") });
});
afterEach(() => void git(second, "reset", "--hard"));
afterAll(() => rmSync(home, { recursive: true }));

describe("verify, with the record of another work tree", () => {
  it.each([
    ["a function that runs while its module loads", SOURCE, PRICES.replace("3", "4"), "child gross net page served"],
    ["a file that a test reads", "docs/page.md", "other", "page"],
    ["the import of a child process", "packages/shop/src/library.ts", "process.exit(1);", "child served"],
    ["a library", "package-lock.json", '{ "packages": { "node_modules/new": {} } }', "child gross net page"],
  ])("chooses the tests of %s", (_what, path, text, tests) => {
    write(second, { [path]: text });
    expect(listed()).toEqual(tests.split(" "));
  });

  it("runs only the test of a changed function, and does not record its failure", () => {
    write(second, { [SOURCE]: PRICES.replace("1", "5") });
    const { status, stdout } = verify(second, "--services");
    expect(status).toBe(1);
    expect(stdout).toContain("3 quick test files that have passed with the same code");
    expect(stdout).toContain(
      "npx vitest run packages/shop/src/net.test.ts\n  npm run test:services -- test/services/shop/served.test.ts\n",
    );
    expect(listed()).toEqual(["net", "served"]);
  });
});

describe("changeOf", () => {
  it("takes the uncommitted files, the last commit of a clean tree, or all since main's upstream", () => {
    git(first, "mv", "docs/page.md", "docs/moved.md");
    commit(first);
    expect(changeOf(first).files).toEqual(["docs/moved.md", "docs/page.md"]);
    write(first, { "new ü.ts": "" });
    expect(changeOf(first).files).toEqual(["new ü.ts"]);
    git(first, "branch", "--set-upstream-to=second");
    expect(changeOf(first).files).toHaveLength(3);
    expect(() => changeOf(first, "missing")).toThrow("is not a commit");
  });
});
