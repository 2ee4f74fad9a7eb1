/** A temporary copy of hvac's sources, whose tests find Strongroom under the name `vault`. */
import { execFileSync, spawnSync } from "node:child_process";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { homedir, tmpdir } from "node:os";
import { join } from "node:path";
import { WITHOUT_METADATA_SERVERS } from "../../programs/metadata-servers.ts";
import { run } from "../chaos/sandbox.ts";

interface Results {
  readonly passed: number;
  readonly skipped: number;
  readonly failures: readonly { readonly test: string; readonly error: string }[];
  readonly logFile: string;
}

const CACHE = join(process.env["XDG_CACHE_HOME"] ?? join(homedir(), ".cache"), "strongroom-services", "hvac");
const PYTEST_OPTIONS = ["-q", "-rfE", "--tb=short", "--timeout=300", "--override-ini=addopts="];

export function installHvac(): void {
  execFileSync(join(import.meta.dirname, "../../programs/hvac.sh"), [CACHE], { stdio: "inherit" });
}

export class HvacSuite {
  readonly #directory = mkdtempSync(join(tmpdir(), "strongroom-hvac-"));

  constructor() {
    run("tar", "-xf", join(CACHE, "sources.tar.gz"), "-C", this.#directory, "--strip-components=1", "--no-same-owner");
    // The client certificate in the archive has expired.
    const client = join(this.#directory, "tests/config_files/client");
    run("openssl", "x509", "-in", `${client}-cert.pem`, "-signkey", `${client}-key.pem`, "-out", `${client}-cert.pem`);
    // The tests wait ten seconds for a server, which is too short on a busy machine.
    const manager = join(this.#directory, "tests/utils/server_manager.py");
    writeFileSync(manager, readFileSync(manager, "utf8").replace("attempts_left = 20", "attempts_left = 240"));
    const command = `#!/bin/sh\nexec "${process.execPath}" --conditions=source "${import.meta.dirname}/as-vault.ts" "$@"\n`;
    writeFileSync(join(this.#directory, "vault"), command, { mode: 0o755 });
  }

  run(area: string, files: readonly string[]): Results {
    const home = join(this.#directory, "home");
    mkdirSync(home);
    const { status, stdout, stderr } = spawnSync(
      join(CACHE, "venv/bin/python"),
      ["-m", "pytest", ...PYTEST_OPTIONS, ...files.map((file) => `tests/integration_tests/${file}`)],
      {
        cwd: this.#directory,
        encoding: "utf8",
        maxBuffer: 64 * 1024 * 1024,
        // With CI, pytest does not shorten the errors in its summary.
        env: { PATH: `${this.#directory}:${process.env["PATH"]}`, HOME: home, CI: "true", ...WITHOUT_METADATA_SERVERS },
      },
    );
    rmSync(home, { recursive: true, force: true });
    const logFile = join(CACHE, `${area}.log`);
    writeFileSync(logFile, stdout + stderr);
    const count = (outcome: string): number => Number(new RegExp(`(\\d+) ${outcome}.*\\n$`).exec(stdout)?.[1] ?? 0);
    const failures = [...stdout.matchAll(/^(?:FAILED|ERROR) tests\/\S+\/(\S+)(?: - (.*))?$/gm)].map(
      ([, test = "", error = ""]) => ({ test, error }),
    );
    if (status !== (failures.length === 0 ? 0 : 1)) failures.push({ test: "pytest", error: `exit code ${status}` });
    return { passed: count("passed"), skipped: count("skipped"), failures, logFile };
  }

  close(): void {
    rmSync(this.#directory, { recursive: true, force: true });
  }
}
