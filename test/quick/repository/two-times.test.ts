/** Engines and logins take their times from their context, which has the log time and the present (ADR 120). */
import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { portablePath } from "@strongroom/os";
import { expect, it } from "vitest";

const ROOT = join(import.meta.dirname, "../../..");
const OWN_CLOCK = /\bwallMs\(|\bDate\.now\b|\bnew Date\(\)/;

it("no engine or login reads the date from its node's own clock", () => {
  const files = globSync("packages/{auth,logical,secrets,x509}/src/**/*.ts", { cwd: ROOT }).map(portablePath);
  const found = files
    .filter((file) => !/\.test\.ts$|\/testing\//.test(file))
    .filter((file) => OWN_CLOCK.test(readFileSync(join(ROOT, file), "utf8")));
  // Links run on the leader, which hands over if its clock is wrong.
  expect(found).toEqual(["packages/secrets/src/kv/links/vaults/azure-vault.ts"]);
});
