import { describe, expect, it } from "vitest";
import { pageOfBookmark } from "./bookmarks.ts";

const ID = "6f8ba571-0c1d-4e2f-8a3b-4c5d6e7f8091";

describe("pageOfBookmark", () => {
  it.each([
    ["", "/"],
    ["dashboard", "/"],
    ["secrets", "/secrets"],
    ["secrets/secret/list", "/secrets/secret/"],
    ["secrets/secret/list/apps/shop/", "/secrets/secret/apps/shop/"],
    ["secrets/secret/show/apps/a%20b", "/secrets/secret/apps/a%20b"],
    ["secrets/secret/kv/list/apps%2Fshop%2F", "/secrets/secret/apps/shop/"],
    ["secrets/secret/kv/apps%2Fdb/details", "/secrets/secret/apps/db"],
    ["secrets/secret/kv/db", "/secrets/secret/db"],
    ["secrets/secret/kv/create", "/secrets/secret/"],
    ["secrets-engines/team%2Fkv/kv/db/metadata/versions", "/secrets/team/kv/db"],
    ["secrets/pki/pki/overview", "/engines/pki/"],
    ["policies/acl", "/access/policies"],
    ["policy/acl/shop/edit", "/access/policies/shop"],
    ["access", "/logins"],
    ["access/approle/item/role", "/logins/approle/"],
    ["access/identity/entities", "/people"],
    [`access/identity/groups/${ID}/details`, `/people/groups/${ID}`],
    ["clients/counts", undefined],
  ])("leads %j to %j", (address, page) => {
    expect(pageOfBookmark(address, (mount) => ["secret/", "team/kv/"].includes(mount))).toBe(page);
  });
});
