import type { HeldRequest } from "@strongroom/workflows/responses";
import { describe, expect, it } from "vitest";
import { detailsOf } from "./request-text.ts";

const HELD: HeldRequest = {
  id: "r1",
  state: "pending",
  request_path: "secret/data/db",
  request_operation: "read",
  request_data: null,
  request_entity: { id: "e1", name: "ann", alias_names: [] },
  reason: "",
  creation_time: "2029-12-31T00:00:00Z",
  expire_time: "2030-01-01T00:00:00Z",
  needs: "1 approval",
  authorizations: [],
  ended: null,
};

describe("detailsOf", () => {
  it("prints the rows that have a value", () => {
    const rows = detailsOf(HELD).trimEnd().split("\n").slice(2);
    expect(rows.map((row) => row.split(/ {3,}/))).toEqual([
      ["ID", "r1"],
      ["State", "pending"],
      ["Requester", "ann"],
      ["Request", "read secret/data/db"],
      ["Needs", "1 approval"],
      ["Expires", "2030-01-01T00:00:00Z"],
    ]);
  });
});
