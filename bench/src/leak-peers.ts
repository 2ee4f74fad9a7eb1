/** The other leak scanners. They run with their defaults, in which no secret is validated online. */
import { execFileSync } from "node:child_process";
import { existsSync, readFileSync } from "node:fs";
import { homedir } from "node:os";
import { join } from "node:path";

const PEERS = {
  gitleaks: "github.com/zricethezav/gitleaks/v8@v8.30.1",
  betterleaks: "github.com/betterleaks/betterleaks@v1.10.1",
};

/** The program that `GITLEAKS` or `BETTERLEAKS` names, or one that Go builds once into the user's cache. */
export function findPeer(name: keyof typeof PEERS): string {
  const bin = join(process.env["XDG_CACHE_HOME"] ?? join(homedir(), ".cache"), "strongroom-bench", "bin");
  const given = process.env[name.toUpperCase()];
  if (given === undefined && !existsSync(join(bin, name))) {
    execFileSync("go", ["install", PEERS[name]], {
      env: { ...process.env, GOBIN: bin, CGO_ENABLED: "0" },
      stdio: "inherit",
    });
  }
  return given ?? join(bin, name);
}

/** Scans the history or the files of a folder, and returns the file of each finding. The peer writes `report`. */
export function peerFindings(
  program: string,
  { mode, folder, report }: { readonly mode: "git" | "dir"; readonly folder: string; readonly report: string },
): readonly string[] {
  const args = [mode, "--no-banner", "--exit-code=0", "--report-format=json", `--report-path=${report}`, "."];
  execFileSync(program, args, { cwd: folder, stdio: "pipe" });
  return (JSON.parse(readFileSync(report, "utf8")) as readonly { File: string }[]).map((finding) => finding.File);
}
