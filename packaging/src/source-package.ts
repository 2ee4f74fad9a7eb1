/** Builds the packages of the libraries for Go and Python, whose tools install them from sources. */
import { execFileSync } from "node:child_process";
import { cpSync, rmSync } from "node:fs";
import { join } from "node:path";
import { VERSION } from "@strongroom/runtime";
import { writeTarball } from "./archive-formats.ts";

export const SOURCE_LIBRARIES = ["go", "python"] as const;

const FOR_TESTS = ["*_test.go", "internal/driver", "tests", "requirements-dev.txt"];

/** Creates the tarball in `release`. It has only files that git tracks, and so no caches of tools. */
export function sourcePackage(root: string, release: string, language: (typeof SOURCE_LIBRARIES)[number]): void {
  const name = `strongroom-${language}-${VERSION}`;
  const source = join(root, `packages/client-${language}`);
  const directory = join(release, "staging", name);
  const excluded = FOR_TESTS.map((pattern) => `:!${pattern}`);
  const files = execFileSync("git", ["ls-files", "-z", "--", ".", ...excluded], { cwd: source, encoding: "utf8" });
  rmSync(directory, { recursive: true, force: true });
  for (const file of files.split("\0").slice(0, -1)) cpSync(join(source, file), join(directory, file));
  cpSync(join(root, "LICENSE"), join(directory, "LICENSE"));
  writeTarball(root, release, name);
}
