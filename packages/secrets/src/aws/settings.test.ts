import { serve } from "@strongroom/network/testing";
import { describe, expect, it } from "vitest";
import { EffectMount } from "../testing/effect-mount.ts";
import { awsFactory } from "./backend.ts";

const KEYS = { access_key: "AKIATEST", secret_key: "secret", max_retries: 0 };
const POLICY = "arn:aws:iam::aws:policy/read";
const ROLE = "arn:aws:iam::123456789012:role/deploy";
const SESSION = `<GetFederationTokenResponse><GetFederationTokenResult><Credentials><AccessKeyId>ASIA</AccessKeyId>
  <SecretAccessKey>s</SecretAccessKey></Credentials></GetFederationTokenResult></GetFederationTokenResponse>`;

describe("the old fields of a role", () => {
  it("describe the whole role, and are refused beside other settings", async () => {
    const mount = new EffectMount(awsFactory);
    const written = async (body: object) => (await mount.ask("POST roles/r", body)).error ?? mount.data("GET roles/r");
    expect(await written({ arn: ROLE })).toMatchObject({ credential_type: "assumed_role", role_arns: [ROLE] });
    expect(await written({ arn: POLICY })).toMatchObject({
      credential_type: "iam_user",
      policy_arns: [POLICY],
      role_arns: [],
    });
    expect(await written({ arn: "", policy: "", user_path: "/a/" })).toMatchObject({ policy_arns: [POLICY] });
    expect(await written({ arn: "read" })).toContain("the ARN of an IAM role or policy");
    for (const other of [{ credential_type: "iam_user" }, { arn: POLICY }, { iam_groups: "staff" }])
      expect(await written({ policy: "{}", ...other })).toContain("cannot be combined");
    const role = await written({ policy: '{"a": 1}' });
    expect(role).toMatchObject({
      credential_type: "iam_user,federation_token",
      policy_document: '{"a":1}',
      policy_arns: [],
    });
    expect(await written(role as object)).toEqual(role);
  });
});

describe("the addresses of STS", () => {
  it("are tried in order, each with its own region", async () => {
    const regions: unknown[] = [];
    const server = (status: number) =>
      serve(({ headers }, response) => {
        regions.push(headers.authorization?.split("/")[2]);
        response.writeHead(status).end(status === 200 ? SESSION : "");
      });
    const [down, up] = [(await server(503)).url, (await server(200)).url];
    const mount = new EffectMount(awsFactory);
    const root = { ...KEYS, iam_endpoint: down, sts_endpoint: down, region: "default", sts_region: "garage" };
    const fallback = { sts_fallback_endpoints: [down, up, down], sts_fallback_regions: ["one", "two", "three"] };
    expect((await mount.ask("POST config/root", { ...root, ...fallback })).error).toBeUndefined();
    expect(await mount.data("GET config/root")).toMatchObject(fallback);
    await mount.ask("POST roles/r", { policy: '{"a":1}' });
    expect(await mount.data("GET sts/r")).toMatchObject({ access_key: "ASIA" });
    expect(regions).toEqual(["garage", "one", "two"]);

    const errorOf = async (body: object) => (await mount.ask("POST config/root", body)).error;
    expect(await errorOf({ sts_fallback_regions: "one" })).toContain("one region for each");
    for (const field of ["iam_endpoint", "sts_endpoint"])
      expect(await errorOf({ [field]: "" })).toContain("such as eu-west-1");
  });
});
