/** `npm test`. It sets the suite itself, because the shell of npm on Windows cannot. */
process.env["TEST_SUITE"] = "quick";
process.env["TEST_SCENARIOS"] = "skip";
process.argv.splice(2, 0, "run");
await import(new URL("vitest.mjs", import.meta.resolve("vitest/package.json")).href);
