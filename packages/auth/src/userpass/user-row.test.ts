import { MemoryLogicalStorage } from "@strongroom/logical/testing";
import { utf8 } from "@strongroom/runtime";
import { describe, expect, it } from "vitest";
import { USERS } from "./user-row.ts";

describe("a stored user", () => {
  it.each([
    [1, '"passwordHash":"h","token":{"policies":["app"]}'],
    [2, '"passwordHash":"h","token":{"policies":["app"],"strictlyBindIp":true}'],
  ])("is read from format %i, and written in format 2", (version, members) => {
    const storage = new MemoryLogicalStorage();
    storage.put("user/ada", utf8(`{"version":${version},${members}}`));
    USERS.write(storage, "copy", USERS.require(storage, "ada"));
    expect(storage.get("user/copy")).toEqual(utf8(`{"version":2,${members}}`));
  });
});
