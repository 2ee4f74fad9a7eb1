/** Packages the libraries, installs them in empty folders with the commands of their pages, and runs the first programs there. */
import { mkdirSync, symlinkSync, writeFileSync } from "node:fs";
import { delimiter, join } from "node:path";
import { present } from "@strongroom/runtime";
import { blocksOf } from "../../../docs/guide.ts";
import { run } from "../../../install/command.ts";
import { go, ROOT } from "./toolchains.ts";

const FILES = { go: "main.go", python: "main.py" };

/** Returns what the program has printed, and what its page shows. `directory` must not exist. */
export async function runFirstProgram(
  { language, page }: { readonly language: keyof typeof FILES; readonly page: string },
  directory: string,
  variables: Readonly<Record<string, string>>,
): Promise<{ printed: string; documented: string }> {
  const block = (type: string): string =>
    present(blocksOf(page, { language: type })[0], `the page has a block of ${type}`);
  const [cwd, bin] = [join(directory, "app"), join(directory, "bin")];
  for (const folder of [cwd, bin]) mkdirSync(folder, { recursive: true });
  writeFileSync(join(cwd, FILES[language]), block(language));
  // The flags of the other tests let Go use what it has compiled for them.
  const [goRoot = "", GOFLAGS = ""] = (await go(["env", "GOROOT", "GOFLAGS"])).split("\n");
  symlinkSync(join(goRoot, "bin/go"), join(bin, "go"));
  const PATH = [bin, process.env["PATH"]].join(delimiter);
  await run(process.execPath, ["--conditions=source", "packaging/src/main.ts", language], { cwd: ROOT });
  const env = { ...variables, DIST: join(ROOT, "dist"), PATH, GOFLAGS, CGO_ENABLED: "1", CC: "gcc" };
  const commands = block("sh").trimEnd().split("\n");
  await run("sh", ["-ec", commands.slice(0, -1).join("\n")], { cwd, env });
  return { printed: await run("sh", ["-ec", commands.slice(-1).join()], { cwd, env }), documented: block("text") };
}
