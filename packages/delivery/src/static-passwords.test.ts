import { describe, expect, it } from "vitest";
import { secretOf } from "./responses.ts";
import { StaticPasswords } from "./static-passwords.ts";

function role(username: string, password: string) {
  const json = JSON.stringify({ data: { username, password, ttl: 60, last_vault_rotation: "2030-01-01T00:00:00Z" } });
  return secretOf(json, { request: { method: "GET", path: "database/static-creds/app" } });
}

describe("the password of a static role", () => {
  it("lasts until its user gets another, which with two users is one rotation later", () => {
    const passwords = new StaticPasswords();
    const first = passwords.add(role("a", "1"), 0);
    passwords.add(role("a", "1"), 1000);
    expect(first?.endMs()).toBe(Number.POSITIVE_INFINITY);
    passwords.add(role("b", "2"), 5000);
    expect(first?.endMs()).toBe(65_000);
    passwords.add(role("a", "3"), 6000);
    expect(first?.endMs()).toBe(Number.NEGATIVE_INFINITY);
  });
});
