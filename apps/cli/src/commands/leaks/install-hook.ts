import { existsSync, mkdirSync, readFileSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { Repository } from "@strongroom/leaks";
import { gitHookScript, MODE } from "@strongroom/os";
import { replaceFile } from "@strongroom/os/files";
import { shellQuoted } from "@strongroom/runtime";
import { type Command, defineCommand } from "../../command.ts";
import { EXIT, LocalError } from "../../errors.ts";
import { LAUNCHER } from "../../setup/node-process.ts";

const MARK = "# Written by strongroom leaks install-hook.";
/** The start of a pre-push hook, from its third line on. For an empty list the scan would cover all local branches. */
const ENDS_WITHOUT_UPDATES = `updates=$(cat) && exec <<END
$updates
END
# Git's list is empty if there is nothing to push, or if a command that was added above has read it.
[ -z "$updates" ] && sed -n 3p "$0" | grep -q ^updates= && exit 0
`;

export const leaksInstallHook: Command = defineCommand({
  usage: "[options] [PATH]",
  description: `Installs a pre-commit hook in the git repository at PATH (default: the current folder). It runs "leaks scan -staged", and stops a commit that adds a secret. With -pre-push it installs a pre-push hook instead, which stops a push of commits or tags that add one. The hook contacts no server unless you give -match; it then needs VAULT_ADDR and a token at each run. Another program's hook is never replaced.

  strongroom leaks install-hook
  strongroom leaks install-hook -pre-push
  strongroom leaks install-hook -match=secret/app/ -baseline=accepted.json`,
  flags: {
    "pre-push": { kind: "switch", help: "Check each push, not each commit." },
    match: { kind: "list", value: "PATH", help: "Also find the values of this KV mount, folder or secret." },
    exclude: { kind: "list", value: "PATTERN", help: "Pass over the paths that match, as in .gitignore." },
    baseline: { kind: "string", value: "FILE", help: "A baseline, by its path from the top of the checkout." },
  },
  paths: { PATH: "other", "-match": "pattern" },
  async run({ terminal }, { flags, positional: [folder = "."] }) {
    const repository = new Repository(folder);
    const [name, mode] = flags["pre-push"] ? ["pre-push", '-pre-push="$1"'] : ["pre-commit", "-staged"];
    const hook = await repository.output(["rev-parse", "--path-format=absolute", "--git-path", `hooks/${name}`]);
    const options = [
      ...flags.match.map((path) => `-match=${path}`),
      ...flags.exclude.map((pattern) => `-exclude=${pattern}`),
      ...(flags.baseline ? [`-baseline=${flags.baseline}`] : []),
    ];
    const scan = [`leaks scan ${mode}`, ...options.map(shellQuoted)].join(" ");
    // The other commands of a pre-push hook need git's list. Without it, the scan covers all that the remote lacks.
    const input = flags["pre-push"] ? " </dev/null" : "";
    const refusal = (reason: string, file: string): Error =>
      new LocalError(
        `${reason} Add this line to ${file}, before its other commands:\n\n  strongroom ${scan}${input} || exit 1`,
      );
    // Husky writes its folder "_" anew at each installation. Its hooks run the scripts in the folder above.
    if (basename(dirname(hook)) === "_" && ["h", "husky.sh"].some((file) => existsSync(join(dirname(hook), file)))) {
      throw refusal("Husky manages the hooks of this repository.", join(hook, "../..", name));
    }
    if (existsSync(hook) && !readFileSync(hook, "utf8").includes(MARK)) throw refusal("A hook exists already.", hook);
    const setting = await repository.output(["config", "--show-scope", "core.hooksPath"]).catch(() => "");
    if (/^(?:global|system)\t(?:[/~]|[A-Za-z]:)/.test(setting)) {
      throw refusal(
        "With your core.hooksPath, all repositories share their hooks, and the scan would run in each.",
        hook,
      );
    }
    // Editors run git without the PATH of a shell.
    const fallback = [process.execPath, LAUNCHER].map(shellQuoted).join(" ");
    const start = flags["pre-push"] ? ENDS_WITHOUT_UPDATES : "";
    const command = `command -v strongroom >/dev/null && exec strongroom ${scan}\nexec ${fallback} ${scan}`;
    mkdirSync(dirname(hook), { recursive: true });
    replaceFile(hook, gitHookScript(`${MARK}\n${start}`, command), MODE.sharedScript);
    terminal.out(`Success! Installed the hook: ${hook}\n`);
    return EXIT.ok;
  },
});
