import { GithubServer } from "@strongroom/cloud/testing";
import { bodyOf } from "@strongroom/system/testing";
import { describe, expect, it } from "vitest";
import { listening, openMount } from "./login-mount.ts";

async function open() {
  const [github, mount] = [await listening(new GithubServer()), await openMount("github")];
  const ada = github.addMember("ada-token", "Ada", ["Platform Team", "Web"]);
  await mount.write("config", github.fields());
  const mappings = {
    "teams/platform-team": "slug",
    "teams/WEB": "name",
    "teams/admins": "admin",
    "teams/default": "all",
    "users/ada": "own",
  };
  for (const [path, value] of Object.entries(mappings)) await mount.write(`map/${path}`, { value });
  return { ...mount, github, ada, logIn: (token = "ada-token") => mount.login("login", { body: { token } }) };
}

describe("a github login", () => {
  it("has the policies of the user and of its teams in the organization, from all pages", async () => {
    const { logIn, read } = await open();
    expect(await read("config")).toHaveProperty("organization_id", 42);
    expect(await logIn()).toMatchObject({
      policies: ["all", "default", "name", "own", "slug"],
      metadata: { username: "Ada", org: "shop" },
    });
  });

  it("refuses a wrong token, another organization with the same name, and the root policy", async () => {
    const { logIn, github, write } = await open();
    await expect(logIn("wrong")).rejects.toThrow("does not accept the token");
    await expect(logIn("a\nb")).rejects.toThrow("invalid character");
    github.addMember("bo-token", "bo").organizations = [{ id: 43, login: "shop" }];
    await expect(logIn("bo-token")).rejects.toThrow("not part of required org");
    github.fault = ({ url }) => (url.pathname === "/user/orgs" ? { status: 200, text: "" } : undefined);
    await expect(logIn()).rejects.toThrow("not part of required org");
    github.fault = () => undefined;
    await write("map/users/ada", { value: "root" });
    await expect(logIn()).rejects.toThrow("root");
  });

  it("is renewed only while GitHub accepts the token and reports the same teams", async () => {
    const { logIn, renew, github, ada } = await open();
    const { token } = await logIn();
    await renew({ token });
    ada.teams.pop();
    await expect(renew({ token })).rejects.toThrow("policies have changed");
    github.users.clear();
    await expect(renew({ token })).rejects.toThrow("does not accept the token");
  });

  it("tells a rate limit from a missing permission, and lets no user's limit hold up another", async () => {
    const { logIn, github } = await open();
    for (const [refusal, error] of [
      ["primary limit", { retryAfterMs: expect.closeTo(1_800_000, -4) }],
      ["secondary limit", { retryAfterMs: 60_000 }],
      ["single sign-on", { code: "invalid_request", message: expect.stringMatching(/authorization$/) }],
    ] as const) {
      const token = refusal.replace(" ", "-");
      github.addMember(token, "bo").refusal = refusal;
      await expect(logIn(token)).rejects.toMatchObject(error);
    }
    await logIn();
  });

  it("keeps the token at base_url whatever a link names, and ends an endless listing", async () => {
    const { logIn, github } = await open();
    const other = await listening(new GithubServer());
    const headers = { Link: `<${other.url}/user/orgs?page=2>; rel="next"` };
    github.fault = ({ url }) => (url.pathname === "/user/orgs" ? { status: 200, json: [], headers } : undefined);
    await expect(logIn()).rejects.toThrow("more than 100 pages");
    expect(other.requests).toEqual([]);
  });

  it("is shown by who-can through its mapping", async () => {
    const { world } = await open();
    await world.call("update", "sys/policies/acl/slug", { body: { policy: 'path "a" { capabilities = ["read"] }' } });
    const { holders } = bodyOf(await world.call("update", "sys/policies/who-can", { body: { path: "a" } })) as {
      holders: object[];
    };
    expect(holders).toContainEqual(expect.objectContaining({ name: "auth/it/map/teams/platform-team" }));
  });
});
