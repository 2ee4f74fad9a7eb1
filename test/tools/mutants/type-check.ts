/** Asks the compiler about a fault, in a temporary copy of its package. */

import { spawnSync } from "node:child_process";
import { cpSync, existsSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { ROOT, RunError, textOf } from "../repository.ts";
import { type Fault, withFault } from "./faults.ts";

export class TypeCheck implements Disposable {
  readonly #directory = mkdtempSync(join(tmpdir(), "mutant-types-"));
  readonly #compiling = new Set<string>();

  constructor() {
    symlinkSync(`${ROOT}/node_modules`, `${this.#directory}/node_modules`);
  }

  /** Returns the compiler's first error, or undefined. Throws `RunError` if the file does not compile as it is. */
  errorOf(fault: Fault): string | undefined {
    const { file } = fault;
    const error = this.#check(file, withFault(textOf(file), fault));
    if (error !== undefined && !this.#compiling.has(file)) {
      const own = this.#check(file, textOf(file));
      if (own !== undefined) throw new RunError(`${file} does not compile without a fault: ${own}`);
    }
    this.#compiling.add(file);
    return error;
  }

  [Symbol.dispose](): void {
    rmSync(this.#directory, { recursive: true, force: true });
  }

  #check(file: string, text: string): string | undefined {
    const project = file.split("/", 2).join("/");
    const copy = join(this.#directory, project);
    if (!existsSync(copy)) copyProject(project, copy);
    const { references = [] } = JSON.parse(textOf(`${project}/tsconfig.json`));
    const config = {
      extends: `${ROOT}/${project}/tsconfig.json`,
      compilerOptions: { composite: false, declaration: true, noEmit: true, skipLibCheck: true, tsBuildInfoFile: null },
      files: [join(this.#directory, file)],
      include: ["src/**/*.d.ts"],
      references: references.map(({ path }: { path: string }) => ({ path: join(ROOT, project, path) })),
    };
    writeFileSync(`${copy}/tsconfig.json`, JSON.stringify(config));
    writeFileSync(join(this.#directory, file), text);
    const error = tsc("--project", copy);
    writeFileSync(join(this.#directory, file), textOf(file));
    return error;
  }
}

/** The copy takes the types of other packages from their `dist`, so those are built first. */
function copyProject(project: string, copy: string): void {
  const error = tsc("--build", project);
  if (error !== undefined) throw new RunError(`${project} does not compile without a fault: ${error}`);
  for (const name of ["src", "package.json"]) cpSync(join(ROOT, project, name), join(copy, name), { recursive: true });
  symlinkSync(join(ROOT, project, "node_modules"), join(copy, "node_modules"));
}

function tsc(...args: string[]): string | undefined {
  const command = ["node_modules/typescript/bin/tsc", ...args, "--pretty", "false"];
  const { status, stdout, stderr } = spawnSync(process.execPath, command, { cwd: ROOT, encoding: "utf8" });
  if (status === 0) return undefined;
  const error = /error (TS\d+: .*)/.exec(stdout)?.[1];
  if (error === undefined) throw new RunError(`tsc has failed without a verdict:\n${stdout}${stderr}`);
  return error;
}
