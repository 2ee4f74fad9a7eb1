import { describe, expect, it } from "vitest";
import { loadsCode, loadsCodeInShell } from "./code-variables.ts";

describe("loadsCode", () => {
  it.each(
    `PATH HOME LD_PRELOAD LD_LIBRARY_PATH LD_AUDIT DYLD_INSERT_LIBRARIES BASH_ENV PS4 PROMPT_COMMAND RANDOM NODE_OPTIONS
    npm_config_script_shell NPM_CONFIG_NODE_OPTIONS PYTHONPATH PYTHONWARNINGS PERL5OPT RUBYOPT _JAVA_OPTIONS
    DOTNET_STARTUP_HOOKS GIT_CONFIG_COUNT GIT_CONFIG_KEY_0 GIT_SSH_COMMAND CARGO_TARGET_X86_64_RUNNER PAGER`.split(
      /\s+/,
    ),
  )("is true for %s", (name) => {
    expect(loadsCode(name, "x")).toBe(true);
  });

  it.each(
    `PYTHONUNBUFFERED LD_SDK_KEY RUBYGEMS_API_KEY NODE_ENV GIT_TOKEN GIT_SSH_KEY NPM_TOKEN NPM_CONFIG__AUTH DB_PATH PATH_PREFIX
    X_LD_PRELOAD HOME_URL path`.split(/\s+/),
  )("is false for %s", (name) => {
    expect(loadsCode(name, "/x")).toBe(false);
  });

  it("allows ENV only as a word", () => {
    const values = ["production", "/tmp/x", "$(id)", "`id`", "a\n/x"];
    expect(values.map((value) => loadsCode("ENV", value))).toEqual([false, true, true, true, true]);
  });

  it("adds the names that zsh ties to its own, for assignments", () => {
    expect(["path", "PATH", "user"].map((name) => loadsCodeInShell(name, "/x"))).toEqual([true, true, false]);
  });
});
