/** Runs the commands and the agent beside the libraries. */
import { readFileSync } from "node:fs";
import { run } from "../../../long/install/command.ts";
import { STRONGROOM } from "../../guarantees/server-process.ts";
import type { World } from "./world.ts";

export function command(world: World, args: readonly string[], env: Record<string, string>): Promise<string> {
  return run(process.execPath, [STRONGROOM, ...args], { env: { ...env, HOME: world.folder } });
}

/** Returns the `access_key` of a path, as an agent writes it. */
export async function renderedByAgent(world: World, path: string, env: Record<string, string>): Promise<string> {
  const destination = world.file("");
  const config = world.file(`
    auto_auth {
      method "token_file" { config = { token_file_path = "${world.file(env["VAULT_TOKEN"] ?? "")}" } }
    }
    template {
      contents    = ${JSON.stringify(`{{ with secret "${path}" }}{{ .Data.access_key }}{{ end }}`)}
      destination = "${destination}"
    }`);
  await command(world, ["agent", `-config=${config}`, "-exit-after-auth"], env);
  return readFileSync(destination, "utf8");
}
