import { describe, expect, it } from "vitest";
import { PkiMount } from "../testing/pki-mount.ts";

const cel_program = { variables: [{ name: "name", expression: "request.common_name" }], expression: "name" };

describe("a CEL role", () => {
  it.each([
    ["false", "request denied"],
    ["true", "the result must be"],
    ["request.missing", "error executing cel program"],
    ["ValidationOutput{}", "NotAfter"],
    ["ValidationOutput{template: CertTemplate{NotAfter: now, InhibitAnyPolicy: 1}}", "InhibitAnyPolicy"],
    [`encode_json([decode_json('{"a":1}'), decode_json('{'), check_valid_email('a@b.test')])`, '[{"a":1},false,true]'],
  ])("refuses with the expression %s", async (expression, reason) => {
    const { mount } = await PkiMount.withRoot();
    await mount.ok("POST cel/roles/web", { cel_program: { expression } });
    expect(await mount.error("POST cel/issue/web")).toContain(reason);
  });

  it("is checked when it is written, and keeps its variables in a patch", async () => {
    const mount = new PkiMount();
    await mount.ok("POST cel/roles/web", { cel_program });
    expect(await mount.error("PATCH cel/roles/web", { cel_program: { expression: "1 +" } })).toContain(
      "invalid cel_program",
    );
    await mount.ok("PATCH cel/roles/web", { cel_program: { expression: "false" } });
    expect(await mount.data("GET cel/roles/web")).toEqual({
      name: "web",
      cel_program: { ...cel_program, expression: "false" },
    });
    await mount.ok("DELETE cel/roles/web");
    expect((await mount.ask("LIST cel/roles/")).status).toBe(404);
  });
});
