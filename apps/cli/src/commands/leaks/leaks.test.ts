/** `leaks scan` and its hook with real git repositories. */
import { execFileSync, spawnSync } from "node:child_process";
import { hash } from "node:crypto";
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join, resolve } from "node:path";
import { gzipSync } from "node:zlib";
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from "vitest";
import { run, startHarness } from "../../testing/harness.ts";

const token = (n: number) => `hvs.${"aB3dE5gH7jK9mN1pQ2rS4t"}${String(n).padStart(2, "0")}`;
const COMMAND = resolve(import.meta.dirname, "../../../../../bin/strongroom");
let home: string;
let repository: string;

const git = (...args: string[]) =>
  execFileSync("git", ["-C", repository, ...args], { encoding: "utf8", stdio: "pipe" }).trim();

function write(name: string, content: string | Buffer): void {
  mkdirSync(dirname(join(repository, name)), { recursive: true });
  writeFileSync(join(repository, name), content);
}

function commit(files: Record<string, string | Buffer>, ...args: string[]): string {
  for (const [name, content] of Object.entries(files)) write(name, content);
  git("add", "-A");
  git("commit", "--allow-empty", "-m", "change", ...args);
  return git("rev-parse", "HEAD");
}

async function scan(...args: string[]) {
  const { code, out, err } = await run(["leaks", "scan", "-format=json", ...args]);
  expect(out + err).not.toContain("hvs.");
  const report = JSON.parse(out) as Record<
    "findings" | "skipped" | "errors",
    { file: string; line: number; commit?: string }[]
  >;
  const places = report.findings.map(({ file, line, commit = "" }) =>
    `${file.replace(`${repository}/`, "")}:${line} ${commit}`.trim(),
  );
  return { code, places, report, err };
}

beforeEach(() => {
  home = mkdtempSync(join(tmpdir(), "strongroom-leaks-"));
  repository = join(home, "repository");
  mkdirSync(repository);
  writeFileSync(join(home, "config"), "[user]\nname = Test\nemail = test@example.com\n");
  vi.stubEnv("GIT_CONFIG_GLOBAL", join(home, "config"));
  vi.stubEnv("GIT_CONFIG_NOSYSTEM", "1");
  git("init", "-b", "main");
});

afterEach(() => {
  vi.unstubAllEnvs();
  rmSync(home, { recursive: true });
});

describe("a folder", () => {
  it("is clean with 0, has findings with 1, and a mistake is 2", async () => {
    write("a", "nothing");
    expect((await scan(repository)).code).toBe(0);
    write("b/c", `\n${token(1)}`);
    expect(await scan(repository)).toMatchObject({ code: 1, places: ["b/c:2"] });
    expect((await run(["leaks", "scan", repository])).out).toMatch(/b\/c:2 +token\n\n1 finding in 3 files/);
    for (const mistake of [
      ["-no-such-flag"],
      ["-format=xml"],
      [join(home, "missing")],
      [`-baseline=${home}/config`, repository],
    ]) {
      expect((await run(["leaks", "scan", ...mistake])).code).toBe(2);
    }
  });

  it("is not clean if it is a bare repository, whose files are compressed", async () => {
    commit({ a: token(1) });
    const mirror = join(home, "mirror.git");
    git("clone", "--mirror", "--no-local", repository, mirror);
    expect(await scan(mirror)).toMatchObject({ code: 2, err: expect.stringContaining("-history") });
    expect((await scan("-history", mirror)).code).toBe(1);
  });

  it("is scanned around a dangling link and an unreadable file, and both are named", async () => {
    symlinkSync("missing", join(repository, "a-link"));
    // No user can read this file from its start, not even root.
    symlinkSync("/proc/self/mem", join(repository, "b-unreadable"));
    expect((await scan(repository)).code).toBe(2);
    write("c", token(1));
    const { places, err } = await scan(repository);
    expect(places).toEqual(["c:1"]);
    expect(err).toMatch(/Error: .*b-unreadable: .*\nSkipped: .*a-link: /);
  });

  it("is never clean if a named input was not read", async () => {
    write("a.xz", Buffer.from("\xfd7zXZ\0rest", "latin1"));
    expect(await scan(repository)).toMatchObject({ code: 0, report: { skipped: [{}] } });
    expect((await run(["leaks", "scan", repository])).out).toContain("1 skipped: the result covers only the rest.");
    mkdirSync(join(home, "empty"));
    for (const path of [join(repository, "a.xz"), join(home, "empty"), "/dev/null"])
      expect(await scan(path)).toMatchObject({ code: 2, report: { errors: [{ file: path }] } });
    expect((await scan("-history", repository)).code).toBe(2);
  });

  it("is clean with pictures and a PDF file, and names the first of each kind", async () => {
    for (let i = 0; i < 7; i++) write(`${i}.png`, Buffer.from("\x89PNG\r\n", "latin1"));
    write("z.pdf", "%PDF-1.7\n");
    const { code, report, err } = await scan(repository);
    expect({ code, ...report }).toMatchObject({ code: 0, verdict: { answer: "yes" }, skipped: { length: 8 } });
    expect(err).toMatch(/4\.png: .*\nSkipped: 2 more, .*pictures.*\nSkipped: .*z\.pdf: /);
    expect(await scan(join(repository, "z.pdf"))).toMatchObject({
      code: 2,
      report: { verdict: { answer: "unknown" } },
    });
  });

  it("passes over excluded paths in files, the index and the history", async () => {
    for (const name of ["a.snap", "docs/a", "src/docs/a", "src/testdata/deep/a"]) write(name, token(1));
    git("add", "-A");
    const exclude = ["-exclude=*.sn?p", "-exclude=/docs/", "-exclude=src/**/deep", repository];
    const expected = { places: [expect.stringContaining("src/docs/a:1")], report: { excluded: 3 } };
    expect(await scan(...exclude)).toMatchObject(expected);
    expect(await scan("-staged", ...exclude)).toMatchObject(expected);
    commit({});
    expect(await scan("-history", ...exclude)).toMatchObject(expected);
  });

  it("is read even if a name is not UTF-8", async () => {
    writeFileSync(Buffer.concat([Buffer.from(`${repository}/caf`), Buffer.of(0xe9)]), token(1));
    expect(await scan(repository)).toMatchObject({ code: 1, places: ["caf\ufffd:1"] });
  });

  it("is reported as SARIF, with each rule once", async () => {
    const sarif = async () => JSON.parse((await run(["leaks", "scan", "-format=sarif", repository])).out).runs[0];
    expect(await sarif()).toMatchObject({ results: [], tool: { driver: { rules: [] } } });
    write("a b", `${token(1)}\n${token(2)}`);
    const { tool, results } = await sarif();
    expect(tool.driver.rules).toHaveLength(1);
    const physicalLocation = { artifactLocation: { uri: "a%20b" }, region: { startLine: 2 } };
    expect(results).toMatchObject([{ ruleIndex: 0 }, { ruleId: "token", locations: [{ physicalLocation }] }]);
  });
});

describe("-history", () => {
  it("finds a value that a commit adds far from the kind of its manifest", async () => {
    const settings = Array.from({ length: 600 }, (_, i) => `  port${i}: 80\n`).join("");
    const manifest = `apiVersion: v1\nkind: Secret\nstringData:\n${settings}`;
    commit({ "a.yaml": manifest });
    const added = commit({ "a.yaml": `${manifest}  mail: vK2-tulip-9xQ\n` });
    expect((await scan(repository)).places).toEqual(["a.yaml:604"]);
    expect((await scan("-history", repository)).places).toEqual([`a.yaml:604 ${added}`]);
  });

  it("finds each secret once at its first commit, whatever git's configuration says", async () => {
    const filler = "a line of filler\n".repeat(1000);
    commit({ large: filler + filler });
    const first = commit({
      large: `${filler}${token(1)}\n${filler}`,
      utf16: Buffer.from(`\ufeff\n${token(2)}`, "utf16le"),
    });
    commit({ large: `top\n${filler}${token(1)}\n${filler}`, utf16: "" });
    git("checkout", "-b", "side");
    commit({ conflict: "side" });
    git("checkout", "main");
    commit({ large: "", conflict: "main" });
    spawnSync("git", ["-C", repository, "merge", "side"]);
    const merge = commit({ conflict: token(3) });
    const message = commit({ conflict: "" }, "-m", token(4), `--author=${token(5)} <a@example.com>`);
    const expected = [`large:1001 ${first}`, `utf16:2 ${first}`, `conflict:1 ${merge}`].concat(
      [3, 8].map((line) => `(commit message or author):${line} ${message}`),
    );
    expect((await scan("-history", repository)).places).toEqual(expected);
    const settings = {
      "log.date": "relative",
      "format.pretty": "oneline",
      "diff.noprefix": "true",
      "color.ui": "always",
      "log.showRoot": "false",
    };
    for (const [key, value] of Object.entries({ ...settings, "diff.external": "false" })) git("config", key, value);
    expect((await scan("-history", repository)).places).toEqual(expected);
  });

  it("decodes wrapped base64 from its start if a commit changes only its end", async () => {
    const wrapped = (end: string) =>
      gzipSync(`${"a line\n".repeat(2000)}${end}`, { level: 0 })
        .toString("base64")
        .replace(/.{76}/g, "$&\n");
    commit({ a: wrapped(" ".repeat(token(1).length)) });
    const added = commit({ a: wrapped(token(1)) });
    expect((await scan("-history", repository)).places).toEqual([`a:1 ${added}`]);
  });

  it("reports only what a range adds, and not what it moves or merges", async () => {
    const old = `${"a line\n".repeat(50)}${token(1)}\n`;
    commit({ edited: old, moved: `${old}end\n` });
    git("checkout", "-b", "side");
    git("mv", "moved", "renamed");
    const added = commit({ edited: `${old}${token(2)}\n` });
    commit({ edited: old });
    git("checkout", "main");
    commit({ other: token(3) });
    git("checkout", "side");
    git("merge", "--no-edit", "main");
    expect((await scan("-range=main..side", repository)).places).toEqual([`edited:52 ${added}`]);
    for (const range of ["side..main", "missing..side", "--all"])
      expect((await scan(`-range=${range}`, repository)).code).toBe(2);
  });

  it("reads the tags at the end of a range, and all of a new branch", async () => {
    const first = commit({ a: token(1) });
    git("tag", "-m", token(2), "inner");
    git("tag", "-m", "clean", "v1", "inner");
    git("tag", "file", git("rev-parse", "HEAD:a"));
    git("tag", "tree", "HEAD^{tree}");
    const places = async (range: string) => (await scan(`-range=${range}`, repository)).places;
    expect(await places("main..v1")).toEqual([`(tag message or tagger):6 ${git("rev-parse", "inner")}`]);
    expect(await places(`${"0".repeat(40)}..${first}`)).toEqual([`a:1 ${first}`]);
    expect(await places("file")).toEqual([`(tagged file):1 ${git("rev-parse", "file")}`]);
    expect(await places("tree")).toEqual([`a:1 ${git("rev-parse", "tree")}`]);
  });

  it("names the commits that only the reflog has, and scans them on request", async () => {
    const amended = commit({ a: token(1) });
    commit({ a: "" }, "--amend");
    expect(await scan("-history", repository)).toMatchObject({ code: 0, err: expect.stringContaining("-reflog") });
    expect((await scan("-history", "-reflog", repository)).places).toEqual([`a:1 ${amended}`]);
  });

  it("reads the files of Git LFS, and is never clean without them", async () => {
    const id = hash("sha256", token(1));
    const first = commit({ a: `version https://git-lfs.github.com/spec/v1\noid sha256:${id}\nsize 28\n` });
    expect(await scan("-history", repository)).toMatchObject({
      code: 2,
      err: expect.stringContaining("git lfs fetch"),
    });
    write(`.git/lfs/objects/${id.slice(0, 2)}/${id.slice(2, 4)}/${id}`, token(1));
    expect((await scan("-history", repository)).places).toEqual([`a:1 ${first}`]);
  });

  it("is never clean in a shallow clone, or where git refuses the folder", async () => {
    commit({ a: token(1) });
    commit({ a: "" });
    git("clone", "--depth=1", `file://${repository}`, join(home, "shallow"));
    expect(await scan("-history", join(home, "shallow"))).toMatchObject({
      code: 2,
      err: expect.stringContaining("--unshallow"),
    });
    vi.stubEnv("GIT_TEST_ASSUME_DIFFERENT_OWNER", "1");
    expect(await scan("-history", repository)).toMatchObject({
      code: 2,
      err: expect.stringContaining("dubious ownership"),
    });
  });
});

describe("-staged", () => {
  it("reads the index and not the working copy, also before the first commit", async () => {
    write("a", token(1));
    write("utf16", Buffer.from(`\ufeff${token(2)}`, "utf16le"));
    git("add", "-A");
    write("a", "");
    write("unstaged", token(3));
    expect(await scan("-staged", repository)).toMatchObject({ code: 1, places: ["a:1", "utf16:1"] });
  });

  it("stops a commit that adds a secret, and lets one pass that removes or moves one", async () => {
    const kept = `${"a line\n".repeat(50)}${token(2)}\n`;
    commit({ a: `${token(1)}\n${kept}` });
    expect((await run(["leaks", "install-hook", repository])).code).toBe(0);
    expect(readFileSync(join(repository, ".git/hooks/pre-commit"), "utf8")).not.toContain("-match");
    git("mv", "a", "b");
    commit({ b: kept });
    expect(() => commit({ c: token(3) })).toThrow(/c:1 +token/);
    write(".git/hooks/pre-commit", "#!/bin/sh\n");
    expect((await run(["leaks", "install-hook", repository])).err).toContain("exists already");
  }, 60_000);

  it("reports what a merge adds, and not what the other branch has", async () => {
    commit({ conflict: "base" });
    git("checkout", "-b", "side");
    commit({ conflict: "side" });
    git("checkout", "main");
    commit({ conflict: "main", fixture: token(1) });
    git("checkout", "side");
    spawnSync("git", ["-C", repository, "merge", "main"]);
    write("conflict", token(2));
    git("add", "-A");
    expect(await scan("-staged", repository)).toMatchObject({ code: 1, places: ["conflict:1"] });
  });

  it.each(["install-hook", "scan -staged", "scan -history"])("says in one line that %s needs Git", async (line) => {
    vi.stubEnv("PATH", home);
    const { code, err } = await run(["leaks", ...line.split(" "), repository]);
    expect(code).not.toBe(0);
    expect(err).toMatch(/^.*git was not found\. Install Git, or add its folder to PATH\.\n$/);
  });

  it("gets no hook where Husky would overwrite it, or where other repositories would run it", async () => {
    const install = () => run(["leaks", "install-hook", repository]);
    git("config", "--global", "core.hooksPath", join(home, "hooks"));
    expect(await install()).toMatchObject({ code: 1, err: expect.stringContaining("all repositories share") });
    write(".husky/_/h", "");
    git("config", "core.hooksPath", ".husky/_");
    expect(await install()).toMatchObject({ code: 1, err: expect.stringContaining("repository/.husky/pre-commit,") });
    git("config", "core.hooksPath", ".githooks");
    expect(await install()).toMatchObject({ code: 0, out: expect.stringContaining("repository/.githooks/pre-commit") });
  });
});

describe("a push", () => {
  const push = (...args: string[]) => {
    const { status, stdout, stderr } = spawnSync("git", ["-C", repository, "push", ...args], { encoding: "utf8" });
    return `${status} ${stdout}${stderr}`;
  };
  beforeEach(() => {
    for (const name of ["origin", "public"]) git("init", "--bare", join(home, name));
    git("remote", "add", "origin", join(home, "origin"));
    commit({ old: token(1) });
    push("origin", "main");
  });

  it("is stopped by the hook for the commits and tags that its remote lacks", async () => {
    expect((await run(["leaks", "install-hook", "-pre-push", repository])).code).toBe(0);
    git("checkout", "-b", "side");
    commit({ a: "clean" });
    expect(push("origin", "side", "main:copy")).toMatch(/^0 0 findings in 1 commit /);
    commit({ a: token(2) });
    commit({ a: "" });
    git("tag", "-m", token(3), "v1", "main");
    expect(push("origin", "side", "v1", ":copy")).toMatch(/^1 .*\na:1 .*\n\(tag message.*\n2 findings in 2 commits/s);
    expect(push(join(home, "public"), "main")).toMatch(/^1 .*\nold:1 /s);
  }, 60_000);

  it("passes the installed hook if it sends nothing, unless an added command has read git's list", async () => {
    expect((await run(["leaks", "install-hook", "-pre-push", repository])).code).toBe(0);
    git("checkout", "-b", "side");
    commit({ a: token(2) });
    expect(push("origin", "main")).toMatch(/^0 .*up-to-date/s);
    const hook = join(repository, ".git/hooks/pre-push");
    writeFileSync(hook, readFileSync(hook, "utf8").replace("\n", "\ncat >/dev/null\n"));
    expect(push("origin", "side")).toMatch(/^1 .*\na:1 /s);
  }, 60_000);

  it.each(["", "-"])(
    "is stopped by a hook that runs the scan with '%s' in place of -pre-push",
    (path) => {
      const hook = `#!/bin/sh\n'${COMMAND}' leaks scan ${path}\n`;
      writeFileSync(join(repository, ".git/hooks/pre-push"), hook, { mode: 0o755 });
      commit({ a: "clean" });
      expect(push("origin", "main")).toMatch(/^1 .*-pre-push="\$1"/s);
    },
    60_000,
  );
});

it("reads standard input only for a dash, and never the script that a shell reads from there", () => {
  write("a", token(1));
  const script = `echo clean | '${COMMAND}' leaks scan -; echo "dash $?"
    '${COMMAND}' leaks scan; echo "unclear $?"
    '${COMMAND}' leaks scan .; echo "dot $?"
    '${COMMAND}' leaks scan </dev/null; echo "folder $?"`;
  const { stdout, stderr } = spawnSync("sh", ["-c", "cat | bash"], {
    cwd: repository,
    input: script,
    encoding: "utf8",
  });
  expect(stdout).toMatch(/dash 0\nunclear 2\n.*dot 1\n.*folder 1\n$/s);
  expect(stderr).toContain("say what to scan");
}, 60_000);

it("is never clean if -match has no value to search for", async () => {
  write("a", "nothing");
  const server = await startHarness({
    "GET /v1/sys/internal/ui/mounts/kv/app": [200, { data: { path: "kv/", type: "kv", options: { version: "2" } } }],
    "GET /v1/kv/data/app": [404, { data: { data: null, metadata: { version: 1 } } }],
  });
  onTestFinished(() => server.close());
  const result = await server.run(["leaks", "scan", "-match=kv/app", repository]);
  expect(result).toMatchObject({ code: 2, err: expect.stringContaining("no value to match at kv/app") });
});

describe("a baseline", () => {
  it.each([true, false])(
    "accepts old findings in another folder, and no new one on their line (git: %s)",
    async (hasGit) => {
      commit({ a: `${token(1)}\n` });
      if (!hasGit) rmSync(join(repository, ".git"), { recursive: true });
      const baseline = join(home, "baseline.json");
      expect((await scan(`-write-baseline=${baseline}`, repository)).code).toBe(0);
      const as_in = hasGit ? git("rev-parse", "HEAD") : undefined;
      expect(JSON.parse(readFileSync(baseline, "utf8")).findings).toEqual([
        { rule: "token", file: "a", line: 1, as_in },
      ]);
      cpSync(repository, join(home, "moved"), { recursive: true });
      repository = join(home, "moved");
      const after = async (content: string) => {
        write("a", content);
        return (await scan(`-baseline=${baseline}`, repository)).places;
      };
      expect(await after(`${token(1)}\n`)).toEqual([]);
      expect(await after(`${token(2)} ${token(1)}\n`)).toEqual(["a:1"]);
      if (hasGit) expect(await after(`${token(2)}\n${token(1)}\n`)).toEqual(["a:1"]);
    },
  );
});
