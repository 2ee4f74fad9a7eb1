import { MemoryLogicalStorage } from "@strongroom/logical/testing";
import { utf8 } from "@strongroom/runtime";
import { describe, expect, it } from "vitest";
import { ROLES } from "./role-row.ts";

describe("a stored role", () => {
  it("has the bytes of format 1", () => {
    const storage = new MemoryLogicalStorage();
    const role = { tags: "monitoring", vhosts: {}, topics: {} };
    ROLES.write(storage, "app", role);
    expect(storage.get("roles/app")).toEqual(utf8('{"format":1,"tags":"monitoring","vhosts":{},"topics":{}}'));
    expect(ROLES.read(storage, "app")).toEqual(role);
  });
});
