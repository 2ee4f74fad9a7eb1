import { MemoryLogicalStorage } from "@strongroom/logical/testing";
import { utf8 } from "@strongroom/runtime";
import { expect, it } from "vitest";
import { ACCOUNTS } from "./account-row.ts";

it("an account is read from format 1, and written in format 2", () => {
  const storage = new MemoryLogicalStorage();
  const members = '"owner":"static-role/app","username":"app","dn":"","password":"second","lastPassword":"first"';
  storage.put("accounts/old", utf8(`{"format":1,${members}}`));
  ACCOUNTS.write(storage, "new", ACCOUNTS.require(storage, "old"));
  expect(storage.get("accounts/new")).toEqual(utf8(`{"format":2,${members}}`));
});
