import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it } from "vitest";
import { DevServer } from "../dev-process.ts";
import { installPlugins } from "../plugins/programs.ts";
import { browsers, button, confirm, link, logIn, sees } from "./browser.ts";

const newPage = browsers();

it("mounts a registered plugin, and edits its objects with forms from its own description", async ({
  onTestFinished,
}) => {
  const home = await mkdtemp(join(tmpdir(), "strongroom-console-plugin-"));
  const command = "vault-plugin-auth-jwt";
  const { [command]: sha256 } = await installPlugins(join(home, "plugins"), command);
  const server = await DevServer.start(home, undefined, { flags: [`-dev-plugin-dir=${join(home, "plugins")}`] });
  onTestFinished(() => server.close().then(() => rm(home, { recursive: true })));
  await server.ask("POST", "sys/plugins/catalog/auth/portal", { command, sha256, version: "v0.25.0" });
  const page = await newPage();
  await logIn(page, `${server.address}/ui/logins`, "root");
  await button(page, "Enable").click();
  await page.getByLabel("Type").selectOption("Plugin portal v0.25.0");
  await confirm(page, "Enable");
  await link(page, "Role").waitFor();

  const role = {
    role_type: "jwt",
    user_claim: "sub",
    bound_subject: "ada",
    token_policies: ["reader"],
    token_ttl: 600,
  };
  await server.ask("POST", "auth/portal/role/web", role);
  await page.goto(`${server.address}/ui/logins/portal/role/`);
  await link(page, "web").click();
  await page.getByLabel("bound_subject", { exact: true }).fill("grace");
  await button(page, "Save").click();
  await sees(page, "Saved.");
  expect(await server.ask("GET", "auth/portal/role/web")).toMatchObject({ ...role, bound_subject: "grace" });
});
