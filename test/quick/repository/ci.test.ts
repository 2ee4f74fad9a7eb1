/** The control flow of `.ci/run`, in a folder whose `npm` only records its arguments and fails on request. */
import { spawnSync } from "node:child_process";
import { cpSync, mkdtempDisposableSync, readFileSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { describe, expect, it } from "vitest";
import { parse } from "yaml";
import { ROOT } from "../../tools/repository.ts";

function run(args: string[], failing = "none") {
  using folder = mkdtempDisposableSync(`${tmpdir()}/ci-`);
  const { path } = folder;
  cpSync(`${ROOT}/.ci/run`, `${path}/.ci/run`);
  const npm = `#!/bin/sh\necho "$*" >>calls\ncase "$*" in ${failing}) echo "repeat: one test"; exit 3 ;; esac\n`;
  writeFileSync(`${path}/npm`, npm, { mode: 0o755 });
  writeFileSync(`${path}/.ci/check-configs`, "#!/bin/sh\n", { mode: 0o755 });
  writeFileSync(`${path}/calls`, "");
  const env = { PATH: `${path}:/usr/bin:/bin` };
  const { status, stdout } = spawnSync("bash", [".ci/run", ...args], { cwd: path, env, encoding: "utf8" });
  const calls = readFileSync(`${path}/calls`, "utf8").split("\n").slice(0, -1);
  return { status, calls, stdout, failures: stdout.split("these commands repeat it\n")[1] };
}

describe(".ci/run", () => {
  it("runs one part alone, and refuses an unknown one", () => {
    expect(run(["quick"])).toMatchObject({ status: 0, calls: ["ci", "run test:quick"], failures: undefined });
    expect(run(["quik"])).toMatchObject({ status: 2, calls: [] });
  });

  it("runs the quick tests before anything is compiled", () => {
    expect(run([]).calls.slice(0, 3)).toEqual(["ci", "run test:quick", "run check"]);
  });

  it("goes on after failures, also in the background, and lists each with its command", () => {
    const { status, calls, stdout, failures } = run([], '"run check" | "run demo"');
    expect([status, calls.at(-1)]).toEqual([1, "run test:services"]);
    expect(stdout).toContain("== the last lines of env TEST_BUNDLE=1 npm run demo\nrepeat: one test\n\n== times");
    expect(failures).toBe(`.ci/run static
  npm run check    # exit code 3
    one test
.ci/run clusters
  env TEST_BUNDLE=1 npm run demo    # exit code 3
    one test
`);
  });

  it.each(["clusters", "drills", "pods", "services-1", "packages clusters"])("builds one bundle for %s", (parts) => {
    const { calls } = run(parts.split(" "));
    expect(calls.filter((call) => call.startsWith("run package"))).toEqual([calls[1]]);
  });

  it("fails at once without its dependencies", () => {
    expect(run([], "ci")).toMatchObject({ status: 3, calls: ["ci"] });
  });

  it("has no step that the workflow's parts leave out", () => {
    const { part } = parse(readFileSync(`${ROOT}/.github/workflows/ci.yml`, "utf8")).jobs.check.strategy.matrix;
    const thirds = (call: string) =>
      call === "run test:services" ? [1, 2, 3].map((n) => `${call} -- --shard=${n}/3`) : call;
    expect(run(part).calls.sort()).toEqual(run([]).calls.flatMap(thirds).sort());
  });
});
