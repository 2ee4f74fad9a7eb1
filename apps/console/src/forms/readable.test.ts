import { describe, expect, it } from "vitest";
import type { JsonObject } from "../api/json.ts";
import { readable } from "./readable.ts";

const first = (data: JsonObject) => readable(data, Object.keys(data)[0] ?? "");

describe("readable", () => {
  it("takes seconds since 1970 and timestamps for times", () => {
    expect(first({ expiration: 1_801_044_988 })).toEqual({ time: "2027-01-27T10:16:28.000Z" });
    expect(first({ created: "2027-01-27T10:16:28.123456789Z" })).toEqual({ time: "2027-01-27T10:16:28.123456789Z" });
  });

  it("finds policies, people, groups and logins by the names of their fields", () => {
    expect(first({ policies: ["app"], entity_id: "" })).toEqual({ kind: "policy", values: ["app"] });
    expect(first({ entity_id: "e" })).toEqual({ kind: "entity", values: ["e"] });
    expect(first({ member_group_ids: ["g"] })).toEqual({ kind: "group", values: ["g"] });
    expect(first({ mount_accessor: "a" })).toEqual({ kind: "login-mount", values: ["a"] });
  });

  it.each<JsonObject>([
    { revocation_time: 0 },
    { max_ttl: 3_153_600_000 },
    { created_time: "0001-01-01T00:00:00Z" },
    { created_time: "2027-13-45T00:00:00Z" },
    { policies: ["of-consul"] },
    { bound_group_ids: ["of-azure"] },
  ])("leaves %j as it is", (data) => {
    expect(first(data)).toBeUndefined();
  });
});
