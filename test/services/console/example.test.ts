import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it } from "vitest";
import { addExamples, exampleServer } from "../../quick/example/example-server.ts";
import { DevServer } from "../dev-process.ts";
import { browsers, link, logIn, sees } from "./browser.ts";

const newPage = browsers();

it("lists an engine and an auth method that no file of the console names, with their objects", async ({
  onTestFinished,
}) => {
  const server = await exampleServer();
  await addExamples(server);
  // The node in memory serves no console.
  const home = await mkdtemp(join(tmpdir(), "strongroom-example-"));
  const files = await DevServer.start(home);
  onTestFinished(() => files.close().then(() => rm(home, { recursive: true })));
  const page = await newPage();
  await page.route("**/v1/**", async (route) => {
    const url = route.request().url().replace(files.address, server.address);
    await route.fulfill({ response: await route.fetch({ url }) });
  });
  await logIn(page, `${files.address}/ui/engines`, server.node.rootToken);
  for (const [section, mount, object, field] of [
    ["Engines", "door/", "lab", "floor"],
    ["Logins", "badge/", "7", "token_policies"],
  ] as const) {
    await link(page.getByRole("navigation", { name: "Sections" }), section).click();
    await page.getByRole("link", { name: mount }).click();
    await link(page, object).click();
    await sees(page, field);
  }
  expect(await page.innerText("main")).not.toContain("first-pin");
  await page.unrouteAll({ behavior: "ignoreErrors" });
});
