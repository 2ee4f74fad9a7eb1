import { mkdirSync, mkdtempDisposableSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { expect, it } from "vitest";
import { needsLinux } from "./needs-linux.ts";
import { skippedOn } from "./suites.ts";

it("finds the use of the system in a test and in its helpers", () => {
  using root = mkdtempDisposableSync(join(tmpdir(), "needs-linux-"));
  const files = {
    "packages/a/pure.test.ts": 'import { sum } from "./sum.ts";\n',
    "packages/a/direct.test.ts": 'import { spawn } from "node:child_process";\n',
    "packages/a/helped.test.ts": 'import { first } from "./testing/first.ts";\n',
    "packages/a/testing/first.ts": 'import { second } from "./second.ts";\n',
    "packages/a/testing/second.ts": 'import { first } from "./first.ts";\nread("/proc/self/stat");\n',
    "apps/server/any.test.ts": "",
  };
  for (const [file, text] of Object.entries(files)) {
    mkdirSync(dirname(join(root.path, file)), { recursive: true });
    writeFileSync(join(root.path, file), text);
  }
  const tests = Object.keys(files).filter((file) => file.endsWith(".test.ts"));
  expect(tests.filter((file) => !needsLinux(root.path, file))).toEqual(["packages/a/pure.test.ts"]);
});

it("skips files only on other systems", () => {
  expect(skippedOn("linux")).toEqual([]);
  const skipped = skippedOn("darwin");
  expect(skipped).toContain("test/quick/repository/ci.test.ts");
  expect(skipped).not.toContain("packages/runtime/src/text.test.ts");
});
