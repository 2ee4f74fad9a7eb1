/** A value that only makes a later call fail is stored with a warning, and that call's error names the setting. */
import { beforeAll, expect, it, onTestFinished } from "vitest";
import { cutOffNetwork } from "./no-network.ts";
import { RouteTable } from "./route-table.ts";
import { SAMPLE_BODIES } from "./samples.ts";

beforeAll(() => cutOffNetwork());

async function emptyMountOf(path: string): Promise<RouteTable> {
  const table = await new RouteTable().start([/^(?:auth\/)?\w+\//.exec(path)?.[0] ?? ""], {});
  onTestFinished(() => table.close());
  return table;
}

const OTP = { key_type: "otp", default_user: "u", cidr_list: "127.0.0.0/8" };
const USER = { bound_iam_principal_arn: "arn:aws:iam::123456789012:user/a" };
const LONE_ID = { access_key: "a", iam_endpoint: "http://127.0.0.1:1", sts_endpoint: "http://127.0.0.1:1" };

it.each([
  ["aws/config/root", LONE_ID, "secret_key", ["aws/static-roles/a", { username: "a", rotation_period: "1h" }]],
  ["auth/aws/config/client", LONE_ID, "secret_key", ["auth/aws/role/a", USER]],
  ["auth/aws/config/sts/1234567890123", { sts_role: "r" }, "account_id", undefined],
  ["gcp/config", { credentials: '{"a":"b"}' }, "credentials", ["gcp/config/rotate-root", {}]],
  ["gcp/config", { ttl: 2, max_ttl: 1 }, "max_ttl", undefined],
  ["auth/gcp/config", { credentials: "{}" }, "credentials", ["auth/gcp/config/rotate-root", {}]],
  ["auth/gcp/role/a", { type: "gce", bound_projects: "a", bound_zones: "a" }, "bound_zones", undefined],
  ["auth/okta/config", { org_name: "shop", api_token: "a b" }, "api_token", undefined],
  ["kubernetes/config", { kubernetes_ca_cert: "x" }, "kubernetes_ca_cert", undefined],
  ["ssh/roles/a", { ...OTP, port: 70_000 }, "port", ["ssh/creds/a", { ip: "127.0.0.1" }]],
] as const)("%s stores %j, and warns of %s", async (path, body, setting, later) => {
  const table = await emptyMountOf(path);
  for (let writes = 0; writes < 2; writes++)
    expect(await table.call("update", path, body)).toMatchObject({ warnings: [expect.stringContaining(setting)] });
  expect(await table.send("read", path)).toMatchObject({ status: 200 });
  if (later) expect((await table.send("update", later[0], later[1])).error).toContain(setting);
});

it.each([
  ["aws/config/root", { access_key: "b", secret_key: "s" }, LONE_ID],
  ["gcp/config", SAMPLE_BODIES["gcp/config"], { credentials: "{}" }],
])("%s lets a credential replace such a value, but not the reverse", async (path, whole, useless) => {
  const table = await emptyMountOf(path);
  for (const body of [useless, whole]) await table.call("update", path, body);
  expect(await table.send("update", path, useless)).toMatchObject({ status: 400 });
});

it("credentials that are no JSON are refused, as hvac's tests expect", async () => {
  const table = await emptyMountOf("auth/gcp/");
  expect(await table.send("update", "auth/gcp/config", { credentials: "x" })).toMatchObject({ status: 400 });
});

it("a new CA warns of a permitted name that matches nothing", async () => {
  const table = await emptyMountOf("pki/");
  const ca = { common_name: "a", key_type: "ec" };
  const { data } = await table.send("update", "pki/intermediate/generate/internal", ca);
  for (const path of ["pki/root/generate/internal", "pki/root/sign-intermediate"])
    expect(
      await table.call("update", path, { ...ca, ...(data as object), permitted_uri_domains: "https://a.test" }),
    ).toMatchObject({
      warnings: expect.arrayContaining([expect.stringContaining('"https://a.test" permits nothing')]),
    });
});
