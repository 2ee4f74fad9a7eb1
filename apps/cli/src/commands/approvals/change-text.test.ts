import type { Change } from "@strongroom/workflows/responses";
import { expect, it } from "vitest";
import { changeText } from "./change-text.ts";

const CHANGE: Change = { id: "c1", outdated: false, exists: true, entries: [], has_values: false };

it("lists the keys, and their values if the server has sent them", () => {
  const entries: Change["entries"] = [
    { name: "host", kind: "changed", before: "a", after: "b" },
    { name: "t\u001bls", kind: "removed", before: true },
  ];
  const text = changeText({ ...CHANGE, entries }, "update");
  expect(text).toMatch(/host +changed +"a" +"b"\n.*ls +removed +true.*-change-id=c1/s);
  expect(text).not.toContain("\u001b");
});

it("says that nothing changes only of a write that was compared", () => {
  expect(changeText(CHANGE, "update")).toContain("No key or field changes.");
  expect(changeText(CHANGE, "delete")).toContain("It deletes the object.");
  expect(changeText({ ...CHANGE, entries: null, deletion: "It deletes a." }, "delete")).toMatch(/^\nIt deletes a.\n/);
  expect(changeText({ ...CHANGE, exists: null, entries: null }, "update")).toBe(
    "\nThe changes of this request are not listed: see its parameters.\n",
  );
  expect(changeText({ ...CHANGE, entries: null }, "update")).toMatch(/not listed.*-change-id=c1/s);
});

it("shows the lines of a policy that differ, and who gains", () => {
  const changes = [{ path: "secret/pay", gained: ["read"], lost: [], conditions_changed: false }];
  const holders = [{ kind: "entity", namespace: "", id: "e1", name: "ann", changes }];
  const policy = { before: "keep\ndeny\n", after: "keep\n", holders, holder_count: 3, warnings: [] };
  expect(changeText({ ...CHANGE, policy }, "update")).toMatch(
    / keep\n-deny\n.*ann .*secret\/pay +gains read\n.*2 more holders/s,
  );
});
