import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { describe, expect, it } from "vitest";

describe("the contract for faults", () => {
  const filesIn = (...patterns: string[]) =>
    execFileSync("git", ["ls-files", "--cached", "--others", "--exclude-standard", ...patterns], { encoding: "utf8" })
      .trim()
      .split("\n");
  const CALLS_OUT =
    /"@strongroom\/(?:cloud\/(?!key-service)|ldap|logical\/http|network\/(?:http|provider))|"node:(?:dgram|dns|http|tls)|\bconnect\b[^;]*"node:net"|\b(?:sendWebhook|fetch)\(/;
  /** Each driver and each service of a link counts by itself, and calls out whatever it imports. */
  const PART = /^(database\/drivers\/\w+)\/|^(kv\/links\/vaults\/(?!cloud)\w+)-vault\.ts/;

  it("covers every engine, driver, link and seal that calls another system", () => {
    const callers = filesIn("packages/secrets/src/*/*.ts", "packages/seal/src/key-services/*/*.ts").flatMap((file) => {
      if (/\.test\.ts$|\/testing\/|\/common\//.test(file)) return [];
      const path = file.replace(/^.*?\/src\//, "");
      const part = PART.exec(path)?.slice(1).find(Boolean);
      if (part !== undefined) return part;
      // The contract of a driver runs the database engine.
      if (path.startsWith("database/") || !CALLS_OUT.test(readFileSync(file, "utf8"))) return [];
      return path.split("/", path.startsWith("key-services/") ? 2 : 1).join("/");
    });
    const covered = filesIn("*.test.ts").flatMap((file) =>
      [...readFileSync(file, "utf8").matchAll(/\bcovers: "(?!auth\/)([\w/-]+)"/g)].map(([, name]) => name),
    );
    expect(new Set(callers)).toEqual(new Set(covered));
  });
});
