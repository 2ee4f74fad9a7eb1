import { describe, expect, it } from "vitest";
import { mendedUnit } from "./unit.ts";

const LINK = "/usr/local/bin/strongroom";
const unitWith = (command: string, more = "") => `[Service]\nExecStart=${command} server -config=/etc/own\n${more}`;

describe("mendedUnit", () => {
  it.each([
    "/usr/bin/strongroom",
    '"/opt/a b/bin/strongroom"',
    '"/opt/0.5/lib/node" "--" "/opt/0.5/lib/bin/strongroom.js"',
  ])("replaces %s, once, and keeps an operator's lines", (command) => {
    const mended = mendedUnit(unitWith(command, "Nice=5\n"), LINK);
    expect(mended).toContain(`\nExecStart="${LINK}" server -config=/etc/own\nNice=5\n`);
    expect(mended).toContain("\nTimeoutStartSec=infinity\n");
    expect(mendedUnit(mended, LINK)).toBe(mended);
  });

  it("keeps an operator's command and limit", () => {
    expect(mendedUnit(unitWith("/srv/wrapper"), LINK)).toBe(unitWith("/srv/wrapper"));
    expect(mendedUnit(unitWith(`"${LINK}"`, "TimeoutStartSec=1h\n"), LINK)).not.toContain("infinity");
  });
});
