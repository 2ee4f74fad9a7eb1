import { openCluster } from "@strongroom/system/testing";
import { describe, expect, it, vi } from "vitest";
import { MFA_PROVIDERS } from "../identity/mfa/approvals.ts";

describe("a login whose second factor another service checks", () => {
  it.each([true, false])("asks once, and follows the decision %s", async (approves) => {
    using asked = vi.spyOn(MFA_PROVIDERS.duo, "approves").mockResolvedValue(approves);
    const world = await openCluster();
    await world.person("ann");
    const settings = { api_hostname: "duo.invalid", integration_key: "i", secret_key: "s", use_passcode: approves };
    const { method_id: id } = await world.write<{ method_id: string }>("identity/mfa/method/duo", settings);
    await world.write("identity/mfa/login-enforcement/all", { mfa_method_ids: id, auth_method_types: "userpass" });
    const { token, mfaRequirement } = await world.logInAs("ann");
    expect([token, mfaRequirement?.constraints]).toMatchObject(["", { all: [{ usesPasscode: approves }] }]);

    const outcome = approves ? /^ok/ : /^permission_denied/;
    const login = { token: null, body: { password: "pw" }, headers: { "x-vault-mfa": [`${id}:123`] } };
    expect(await world.code("update", "auth/userpass/login/ann", login)).toMatch(outcome);
    const body = { mfa_request_id: mfaRequirement?.requestId, mfa_payload: { [id]: [""] } };
    const validate = () => world.code("update", "sys/mfa/validate", { token: null, body });
    const tries = approves ? 1 : 5;
    for (let n = 0; n < tries; n++) expect(await validate()).toMatch(outcome);
    expect(await validate()).toContain("invalid request ID");
    expect(asked.mock.calls.map(([, { passcode }]) => passcode)).toEqual(["123", ...Array(tries).fill("")]);
  });
});
