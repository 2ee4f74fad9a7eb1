import { describe, expect, it } from "vitest";
import { parseObjects } from "./objects.ts";
import { type Defaults, parametersOf, podOf } from "./parameters.ts";

const DEFAULTS: Defaults = {
  server: { addresses: ["https://a.test:8200"], caPath: "/ca.crt", skipVerify: true },
  authMount: "kubernetes",
  allowedAddresses: ["https://b.test:8200/"],
};
const REQUIRED = { roleName: "app", objects: "[{ objectName: a, secretPath: b }]" };

describe("the parameters of a class", () => {
  it("replace the defaults, also in the spelling of OpenBao, and select the token by its audience", () => {
    const attributes = {
      objects: REQUIRED.objects,
      baoRoleName: "app",
      openbaoAddress: "https://b.test:8200",
      vaultKubernetesMountPath: "/prod/",
      vaultNamespace: "",
      vaultSkipTLSVerify: "False",
      audience: "other",
      "csi.storage.k8s.io/serviceAccount.tokens": '{"vault":{"token":"first"},"other":{"token":"second"}}',
    };
    const server = { addresses: ["https://b.test:8200"], namespace: undefined, caPath: "/ca.crt", skipVerify: false };
    expect(parametersOf(attributes, DEFAULTS)).toMatchObject({
      jwt: "second",
      login: { server, mount: "prod", role: "app" },
    });
  });

  it.each([
    [{ roleName: "" }, /roleName is required/],
    [{ rolename: "a", constructor: "b" }, /unsupported parameters: rolename, constructor/],
    [{ vaultAuthMountPath: "a", vaultKubernetesMountPath: "b" }, /vaultAuthMountPath is given twice/],
    [{ vaultAddress: "https://c.test:8200" }, /https:\/\/c.test:8200 is not allowed/],
    [{ vaultAddress: "unix:///agent.sock" }, /must be a URL/],
    [{ vaultSkipTLSVerify: "maybe" }, /true or false/],
  ])("are refused by name: %j", (attributes, message) => {
    expect(() => parametersOf({ ...REQUIRED, ...attributes }, DEFAULTS)).toThrow(message);
  });

  it("need the kubelet's description of the pod", () => {
    expect(() => podOf(REQUIRED)).toThrow(/podInfoOnMount/);
  });
});

describe("parseObjects", () => {
  const one = (fields: string) => parseObjects(`[{ secretPath: p, ${fields} }]`)[0];

  it("reads scalars as Go does", () => {
    const modes = ["0640", "0o640", "416"].map((mode) => one(`objectName: a, filePermission: ${mode}`)?.mode);
    expect(modes).toEqual([0o640, 0o640, 0o640]);
    const object = one("objectName: 007, secretKey: true, encoding: ~, secretArgs: { n: 1, on: true }");
    expect(object).toMatchObject({ name: "007", key: "true", encoding: "utf-8", args: { n: 1, on: true } });
  });

  it("gives objects with their own arguments their own request", () => {
    const entry = (name: string, args = "null") =>
      `- { objectName: ${name}, secretPath: p, method: PUT, secretArgs: ${args} }`;
    const objects = parseObjects([entry("a"), entry("b", "{ n: 1 }"), entry("c", "{ n: 2 }")].join("\n"));
    expect(objects.map(({ args }) => args)).toEqual([{ n: 1 }, { n: 1 }, { n: 2 }]);
  });

  it.each(["../a", "/a", "a//b", "a/../b", "a/", ".", "..data", '""'])("refuses the name %s", (name) => {
    expect(() => one(`objectName: ${name}`)).toThrow(/objects\[0\].objectName must be a relative path/);
  });

  it.each([
    ["method: DELETE", /method must be/],
    ["filePermission: 644", /filePermission must be/],
    ["encoding: rot13", /encoding must be/],
    ["secretArgs: [a]", /secretArgs must be a map/],
    ["secretkey: a", /secretkey is not supported/],
    ["secretArgs: { pin: 'hidden", /^objects is not valid YAML at line 1$/],
    ["}, { objectName: a, secretPath: q", /"a" occurs twice/],
  ])("refuses %s", (field, message) => {
    expect(() => one(`objectName: a, ${field}`)).toThrow(message);
  });
});
