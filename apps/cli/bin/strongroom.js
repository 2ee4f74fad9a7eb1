#!/usr/bin/env -S node --conditions=source --
/**
 * Runs a command in a Node that has the flags which it needs. An old Node must get as far as the check of its version, so the
 * file is plain JavaScript, and imports nothing before that.
 */
const NODE_MIN = "26.10";

if (!isAtLeast(process.versions.node, NODE_MIN)) {
  process.stderr.write(
    `Strongroom needs Node ${NODE_MIN} or newer, and this is Node ${process.versions.node}: upgrade Node, or install Strongroom's archive, which has its own.\n`,
  );
  process.exit(1);
}

// An import would also load the parts of these modules that Node loads only on use.
const { existsSync, mkdirSync, statSync } = process.getBuiltinModule("node:fs");
const nodeModule = process.getBuiltinModule("node:module");
const os = process.getBuiltinModule("node:os");
const { dirname, join } = process.getBuiltinModule("node:path");
const { fileURLToPath } = process.getBuiltinModule("node:url");

const IS_WINDOWS = process.platform === "win32";
/** Packages export their sources under a condition. In the npm package everything is bundled. */
const BASE_FLAGS = existsSync(new URL("../src/main.ts", import.meta.url)) ? ["--conditions=source"] : [];
/**
 * Node starts four threads for V8's compiler and collector. On few cores they would leave requests a small share. With only
 * one, a worker marks much of its own heap, and pauses for that.
 */
const V8_THREADS = Math.max(2, Math.min(4, os.availableParallelism() - 1));
/** For a server: no inspector on a signal, no `__proto__` accessor, and a limit for headers. */
const SERVER_FLAGS = [
  ...BASE_FLAGS,
  "--disable-sigusr1",
  "--disable-proto=delete",
  "--max-http-header-size=16384",
  "--report-exclude-env",
  `--v8-pool-size=${V8_THREADS}`,
];
/** For an agent: no inspector on a signal, and a small heap, since one runs beside every application. */
const AGENT_FLAGS = [...BASE_FLAGS, "--disable-sigusr1", "--report-exclude-env", "--max-semi-space-size=1"];
const FLAGS_OF_SERVICES = new Map([
  ["server", SERVER_FLAGS],
  ["agent", AGENT_FLAGS],
  ["proxy", AGENT_FLAGS],
  ["kubernetes", AGENT_FLAGS],
]);
const SERVICES_WITH_CONFIG = ["server", "agent", "proxy"];
/** The flags of these services whose values are credentials. */
const CREDENTIAL_FLAG = /^--?(?:join|dev-root-token-id)(?:=|$)/;
/** An import keeps a whole Vault in memory. By default, the command would need twice as much. */
const IMPORT_FLAGS = "--heap-growing-percent=12 --semi-space-growth-factor=1";
/** These end by themselves, and a small heap would only slow them down. */
const ONE_TIME_COMMANDS = ["kubernetes check", "kubernetes adopt", "kubernetes crds"];

/**
 * Settings of glibc's allocator for a server, which it reads only when a process starts. By default it keeps freed memory in
 * up to eight areas a core, and ever larger blocks. Only a block with a mapping of its own always returns to the system.
 * A garbage collection frees thousands of small blocks at once, which a larger cache for each thread reuses without a search.
 */
const ALLOCATOR = {
  GLIBC_TUNABLES: "glibc.malloc.mxfast=0:glibc.malloc.tcache_count=100",
  MALLOC_ARENA_MAX: String(Math.max(2, os.availableParallelism())),
  MALLOC_MMAP_THRESHOLD_: String(2 ** 17),
  MALLOC_TRIM_THRESHOLD_: String(2 ** 20),
};

const script = fileURLToPath(import.meta.url);
const commandArguments = process.argv.slice(2);
const isOneTime = ONE_TIME_COMMANDS.includes(commandArguments.slice(0, 2).join(" "));
const flags = (isOneTime ? undefined : FLAGS_OF_SERVICES.get(commandArguments[0])) ?? BASE_FLAGS;

if (flags.every((flag) => process.execArgv.includes(flag))) {
  hideArguments();
  enableCompileCache();
  if (flags === BASE_FLAGS) (await import("@strongroom/os/ignored-signals")).keepIgnoredSignals();
  // A service may still run when the next release is installed.
  if (flags !== BASE_FLAGS)
    (await import("@strongroom/os/release")).keepRelease(dirname(dirname(script)), process.env.STRONGROOM_COMMAND);
  const [{ main }, { mindBrokenPipes }] = await Promise.all([
    import("../src/main.ts"),
    import("../src/broken-pipe.ts"),
  ]);
  mindBrokenPipes([process.stdout, process.stderr], flags !== BASE_FLAGS, (code) => process.exit(code));
  if (commandArguments[0] === "import") (await import("node:v8")).setFlagsFromString(IMPORT_FLAGS);
  process.exitCode = await main(commandArguments);
} else {
  // Without "--", Node would take an argument --env-file for its own.
  await restartWith([...flags, "--", script, ...commandArguments]);
}

/**
 * Overwrites the arguments in the list of processes, since any of them may be a secret. A service keeps its own unless one is a
 * credential, because operators and `diagnose` find it by its -config.
 */
function hideArguments() {
  const [command = "", ...rest] = commandArguments;
  // On Windows the title is that of the console.
  if (IS_WINDOWS || rest.length === 0) return;
  if (SERVICES_WITH_CONFIG.includes(command) && !rest.some((word) => CREDENTIAL_FLAG.test(word))) return;
  process.title = `strongroom ${command}`;
}

/**
 * Caches compiled code in a private directory. Node's default is below /tmp, where another user could have created it and
 * injected code. For a server, the environment variable enables the cache in all threads.
 */
function enableCompileCache() {
  const directory = process.env.NODE_COMPILE_CACHE ?? privateCacheDirectory();
  if (!directory) return;
  if (flags === SERVER_FLAGS) process.env.NODE_COMPILE_CACHE = directory;
  nodeModule.enableCompileCache(directory);
}

/** Undefined if no directory belongs only to this user. */
function privateCacheDirectory() {
  // Windows gives this folder to its user alone.
  if (IS_WINDOWS) return process.env.LOCALAPPDATA && join(process.env.LOCALAPPDATA, "strongroom", "compiled");
  const directory = join(process.env.XDG_CACHE_HOME || join(os.homedir(), ".cache"), "strongroom", "compiled");
  try {
    mkdirSync(directory, { recursive: true, mode: 0o700 });
    const { uid, mode } = statSync(directory);
    return uid === process.getuid?.() && (mode & 0o022) === 0 ? directory : undefined;
  } catch {
    return undefined;
  }
}

function isAtLeast(version, minimum) {
  const [major, minor] = version.split(".").map(Number);
  const [majorMin, minorMin] = minimum.split(".").map(Number);
  return major === majorMin ? minor >= minorMin : major > majorMin;
}

async function restartWith(args) {
  const file = process.execPath;
  const environment = flags === SERVER_FLAGS ? { ...ALLOCATOR, ...process.env } : process.env;
  if (!IS_WINDOWS) {
    process.removeAllListeners("warning");
    process.on("warning", () => {});
    process.execve(file, [file, ...args], environment);
  }
  // Windows cannot replace a process, so this one waits for a child and exits with its code.
  const { spawn } = await import("node:child_process");
  const child = spawn(file, args, { stdio: "inherit", env: environment });
  // The console sends its events to the child too, and any signal from here would kill it.
  for (const signal of ["SIGINT", "SIGTERM", "SIGHUP", "SIGBREAK"]) process.on(signal, () => {});
  child.on("error", (error) => {
    process.stderr.write(`strongroom: ${error.message}\n`);
    process.exitCode = 1;
  });
  child.on("exit", (code, signal) => {
    process.exitCode = code ?? 128 + (os.constants.signals[signal] ?? 0);
  });
}
