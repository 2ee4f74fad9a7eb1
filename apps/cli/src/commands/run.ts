import { basename } from "node:path";
import { auth } from "@strongroom/delivery";
import { claimConsumerName } from "@strongroom/delivery/host";
import { exitCodeOf, mergeEnvironments, variableKey } from "@strongroom/os";
import { inheritedDescriptors } from "@strongroom/os/programs";
import { type Command, defineCommand } from "../command.ts";
import { LocalError } from "../errors.ts";
import { CONNECTION_FLAGS, connectionFrom } from "../http/connection.ts";
import type { Context } from "../input/context.ts";
import { VARIABLE_PREFIXES } from "../input/environment.ts";
import { followChanges, openRollout } from "../run/follow-changes.ts";
import type { MaskedOutput } from "../run/masked-output.ts";
import { readProjectFiles } from "../run/project-files.ts";
import { cacheFrom, RUN_FLAGS, startTimeoutFrom } from "../run/run-flags.ts";
import { loginFrom } from "../run/run-login.ts";
import { FOLLOWING_FLAGS, modeFrom } from "../run/run-mode.ts";
import { endAs } from "../run/run-program.ts";
import { SecretFeed } from "../run/secret-feed.ts";
import { SecretFiles } from "../run/secret-files.ts";
import { refuseCode, sourceOf } from "../run/sources.ts";
import { Supervisor } from "../run/supervisor.ts";

/** The default timeout with -cache, -on-change or -start-timeout: a server that hangs must not delay the start or the end for long. */
const SHORT_TIMEOUT_MS = 5000;
/** The time that a program has to stop using a replaced credential, after its restart or signal. */
const OVERLAP_MS = 30_000;

export const run: Command = defineCommand({
  startsProgram: true,
  usage: "[options] [PATH…] -- COMMAND [ARGUMENT…]",
  description: `Runs a command with secrets in its environment. Each key becomes a variable; characters that a name cannot contain become "_". If you name several secrets with the same key, the last one applies.

run has two modes. Once, the default, it reads each secret at the start, and renews a leased one, such as a database user, up to its maximum TTL. Following, with -on-change, it also watches the secrets, replaces leases in time, and restarts or signals the command when a value changes. A secret or folder whose new value cannot be used keeps its last one, and the others go on. A variable whose key or secret is removed keeps its last value until run is started again, unless you give -apply-removals. In both modes, run says when a credential of the command has ended, and revokes the leases at its end.

A PATH that ends in / passes all secrets of that folder, without its subfolders. If two secrets in folders would set the same variable, run fails and names both. With -override the later folder applies instead, so an environment can inherit common values. The key "value" sets a variable with the name of its secret: secret/shop/PORT sets PORT.

NAME=PATH#KEY passes a single key under another name. Use it for variables such as PATH or LD_PRELOAD, which are otherwise refused because they make programs run other code.

With -env-file the variables come from a .env file that can be committed. A value strongroom://PATH#KEY refers to a key of a secret, and strongroom://PATH?version=N#KEY to one version of it. Other values are passed as they are.

With -mask, secrets that the command prints are replaced with ***, also in common encodings. The command then writes to a pipe instead of the terminal.

With -files the values are in files instead, and the variable NAME_FILE contains the path of each. The files are in memory if the system allows it, readable only by this user, and removed when the command ends.

The command receives signals, and its exit code becomes that of strongroom. The token is not passed on.

With -method, run logs in by itself. While the command runs, "strongroom consumers" lists the versions that it has. With -start-timeout the start waits for a cluster that is unavailable, and with -cache it then takes the values of the last run.

With -on-change, -cache or -start-timeout, a request waits 5s for a node unless you set VAULT_CLIENT_TIMEOUT. One for a credential waits longer while its node is healthy.

Only the following mode has -apply-removals, -stop-timeout, -splay, -group and the options of a group. To restart several instances in turn, give them the same -group and the same login. If one is not healthy afterwards, the rest are not restarted.

  strongroom run secret/app -- node server.js
  strongroom run secret/shop/ -- node server.js
  strongroom run -override secret/shop/common/ secret/shop/prod/ -- ./server
  strongroom run -env-file=.env -mask -- npm test
  strongroom run -start-timeout=5m secret/app -- ./server
  strongroom run -on-change=restart -cache=app.cache secret/app -- ./server
  strongroom run -on-change=restart -group=web \\
    -health-url=http://127.0.0.1:8080/health secret/app -- ./server
  strongroom run -prefix=DB_ -upper secret/db -- ./migrate
  strongroom run PGPASSWORD=secret/db#password -- psql -h db
  strongroom run PGUSER=database/creds/app#username \\
    PGPASSWORD=database/creds/app#password -- psql
  strongroom run -method=approle -login=role_id=web \\
    -login=secret_id=@secret-id secret/app -- ./server
  strongroom run -files secret/tls -- sh -c 'nginx-start "$cert_FILE"'`,
  flags: { ...CONNECTION_FLAGS, ...RUN_FLAGS, ...FOLLOWING_FLAGS },
  positional: { min: 1, max: 65_536 },
  paths: { PATH: "other" },
  async run(context, { flags, positional, afterDashes }) {
    const [program, ...args] = afterDashes ?? [];
    if (program === undefined) {
      throw new LocalError("There is no command to run. Give it after --, as in: strongroom run secret/app -- env");
    }
    const descriptors = inheritedDescriptors();
    const paths = positional.slice(0, positional.length - args.length - 1);
    const envFiles = flags["env-file"];
    if (paths.length + envFiles.length === 0) {
      throw new LocalError("Give the path of at least one secret before --, or -env-file=FILE.");
    }
    const warn = (text: string): void => context.terminal.error(`strongroom: ${text}\n`);
    const { settings, references } = readProjectFiles(envFiles, warn);
    const sources = [...references, ...paths.map(sourceOf)];
    const mode = modeFrom(flags);
    const { stopTimeoutMs } = mode;
    const following = mode.kind === "following" ? mode : undefined;
    const rollout = following?.rollout;
    const startTimeoutMs = startTimeoutFrom(flags);
    const given = connectionFrom(context, flags);
    const cache = cacheFrom(flags, given, sources);
    const defaults =
      cache === undefined && following === undefined && startTimeoutMs === 0 ? {} : { timeoutMs: SHORT_TIMEOUT_MS };
    // The token is read again when it ends, because a new login may have replaced the stored one.
    const stored = auth.token(() => connectionFrom(context, flags).token ?? "");
    const login = loginFrom(context, flags);
    const feed = new SecretFeed({
      connection: { ...defaults, ...given, ...(login && { token: undefined }) },
      consumer: await claimConsumerName(basename(program), [...envFiles, ...positional], context.environment),
      login: login ?? (given.token === undefined ? undefined : stored),
      follows: following !== undefined,
      keepsFirstValues: following?.keepsFirstValues === true,
      appliesRemovals: following?.appliesRemovals === true,
      startTimeoutMs,
      overlapMs: stopTimeoutMs + OVERLAP_MS,
      sharesToken: flags["keep-token"],
      openRollout: rollout && ((opened) => openRollout(opened, rollout, { environment: inherited(context), warn })),
      sources,
      names: { ...flags, keyOf: variableKey },
      cache,
      warn,
    });
    let output: MaskedOutput | undefined;
    const environment = (): NodeJS.ProcessEnv => {
      const token = flags["keep-token"] ? feed.token : undefined;
      if (token !== undefined) output?.hide(new Map([["VAULT_TOKEN", token]]));
      return mergeEnvironments(inherited(context), settings, token === undefined ? {} : { VAULT_TOKEN: token });
    };
    let reason = "the program could not be started";
    let passedOn = false;
    const supervise = async (): Promise<number | NodeJS.Signals> => {
      const variables = await feed.start();
      // The cache may have been saved with other options.
      if (cache !== undefined) refuseCode(variables, "The cache", sources, flags);
      if (flags.mask) output = new (await import("../run/masked-output.ts")).MaskedOutput(context.environment, warn);
      const files = flags.files ? new SecretFiles(context.environment) : undefined;
      const options = { program, args, environment, files, output, descriptors, stopTimeoutMs, warn };
      const supervisor = new Supervisor(options, variables);
      if (following !== undefined) followChanges(feed, supervisor, following);
      try {
        const end = await supervisor.run(context);
        reason = `the program ended with exit code ${exitCodeOf(end)}`;
        // Such a program may have left its values in containers or files, as `docker compose up -d` does.
        passedOn = end === 0 && !supervisor.wasInterrupted;
        return end;
      } finally {
        files?.remove();
      }
    };
    let ended: number | NodeJS.Signals;
    try {
      ended = await supervise();
    } finally {
      await Promise.all([output?.close(), feed.close(reason, { passedOn })]);
    }
    if (output?.failure !== undefined) throw output.failure;
    return endAs(ended);
  },
});

function inherited({ environment }: Context): Record<string, string | undefined> {
  const tokens = new Set(VARIABLE_PREFIXES.map((prefix) => `${prefix}TOKEN`));
  return Object.fromEntries(Object.entries(environment).filter(([name]) => !tokens.has(variableKey(name))));
}
