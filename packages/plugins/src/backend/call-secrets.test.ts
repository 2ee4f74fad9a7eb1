import { describe, expect, it } from "vitest";
import { secretsIn } from "./call-secrets.ts";

describe("secretsIn", () => {
  it.each(["password", "bindpass", "oidc_client_secret", "secret_id", "private_key", "jwt", "apiToken", "credentials"])(
    "finds the value of %s, also in an object below",
    (name) => {
      expect(secretsIn(`{"${name}" : "first-one", "more": [{"${name}": "second-one"}]}`)).toEqual([
        "first-one",
        "second-one",
      ]);
    },
  );

  it("leaves settings, short texts and other values", () => {
    const data = { password_policy: "missing", token_type: "nonsense", role: "reader", key: "a", token: 1234567 };
    expect(secretsIn(JSON.stringify(data))).toEqual([]);
  });

  it("takes a bounded number", () => {
    expect(secretsIn(JSON.stringify({ users: Array(1000).fill({ password: "sesame" }) }))).toHaveLength(32);
  });
});
