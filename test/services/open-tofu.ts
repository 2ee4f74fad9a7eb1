/** OpenTofu with the Vault provider. */
import { execFile } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";

/** Returns the standard output. Rejects unless OpenTofu exits with 0. */
export type Tofu = (args: readonly string[], environment: NodeJS.ProcessEnv) => Promise<string>;

const execute = promisify(execFile);

/** Installs OpenTofu, and returns the function that runs it on the configuration in `folder`. */
export async function openTofu(folder: string): Promise<Tofu> {
  const installed = await execute(join(import.meta.dirname, "../programs/opentofu.sh"));
  const [program = "", provider] = installed.stdout.split("\n");
  const settings = join(folder, "tofurc");
  writeFileSync(settings, `provider_installation {\n dev_overrides {\n "hashicorp/vault" = "${provider}"\n }\n}\n`);
  return async (args, environment) => {
    const env = { HOME: folder, CHECKPOINT_DISABLE: "1", TF_CLI_CONFIG_FILE: settings, ...environment };
    const { stdout } = await execute(program, [...args, "-input=false", "-no-color"], { cwd: folder, env }).catch(
      (error) => {
        throw new Error(`tofu ${args.join(" ")}:\n${error.stdout}\n${error.stderr}`);
      },
    );
    return stdout;
  };
}
