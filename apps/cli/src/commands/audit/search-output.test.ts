import type { FoundRequest } from "@strongroom/audit";
import { describe, expect, it } from "vitest";
import { SEARCH_PRINTERS } from "./search-output.ts";

const HOSTILE: FoundRequest = {
  time: "2030-01-01T00:00:00.000Z",
  client: ' =HYPERLINK("x")',
  entity_id: "",
  token: "0123456789ab",
  parent: "ba9876543210",
  role: "auth/userpass/users/mia",
  person: "mia",
  person_id: "e",
  created: "",
  address: "::1",
  operation: "read",
  path: "@a,b\nc\u001b[2J\u202e",
  via: "",
  version: 3,
  result: "ok",
  error: "",
  request_id: "id",
  node: "n",
  stream: "s",
  seq: 1,
};

function printed(format: string, pages: readonly (readonly FoundRequest[])[]): string {
  const printer = SEARCH_PRINTERS.get(format);
  const end = printer?.end({ isEmpty: pages.length === 0, more: false, gaps: [], verdict: { answer: "yes" } });
  return pages.map((page, i) => printer?.page(page, i === 0)).join("") + end;
}

describe("the output of audit search", () => {
  it("keeps formulas, quotes and line breaks as text in CSV", () => {
    expect(printed("csv", [[HOSTILE]]).split("\r\n")[1]).toBe(
      `"${HOSTILE.time}","' =HYPERLINK(""x"")","","::1","read","'@a,b\nc\\u001b[2J\\u202e","",3,"ok","","id","n","0123456789ab","ba9876543210","auth/userpass/users/mia","mia","e","","","","","",""`,
    );
  });

  it("has one line for each request in a table, without control characters", () => {
    const lines = printed("table", [[HOSTILE], [HOSTILE]])
      .trimEnd()
      .split("\n");
    expect(lines).toHaveLength(4);
    expect(lines[3]).toMatch(/0123456789ab +ba9876543210 +auth\/userpass\/users\/mia +mia /);
    expect(lines[3]).toContain("@a,b\\u000ac\\u001b[2J\\u202e   ok, version 3");
  });

  it("is one JSON document for any number of pages", () => {
    for (const pages of [[], [[HOSTILE], [HOSTILE, HOSTILE]]])
      expect(JSON.parse(printed("json", pages))).toEqual({
        requests: pages.flat(),
        more: false,
        complete: true,
        verdict: { answer: "yes" },
        gaps: [],
      });
  });
});
