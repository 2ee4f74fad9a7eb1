/** OpenTofu has no reason to replace a resource that holds a key. */
import { execFileSync } from "node:child_process";
import { cpSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { SERVICE_START_MS } from "@strongroom/network/testing";
import { expect, it } from "vitest";
import { DevApi } from "../dev-api.ts";
import { openTofu } from "../open-tofu.ts";

const api = new DevApi();

it(
  "the plan after an apply replaces no key, and no SSH CA from ssh-keygen",
  async () => {
    const ca = join(api.home, "ca");
    execFileSync("ssh-keygen", ["-q", "-t", "ed25519", "-C", "ops@shop", "-N", "", "-f", ca]);
    cpSync(join(import.meta.dirname, "kept-keys.tf"), join(api.home, "main.tf"));
    const tofu = await openTofu(api.home);
    await tofu(["apply", "-auto-approve"], api.environment);
    await tofu(["plan", "-detailed-exitcode"], api.environment);
    expect((await api.send("GET ssh-written/config/ca")).data["public_key"]).toBe(readFileSync(`${ca}.pub`, "utf8"));
  },
  SERVICE_START_MS,
);
