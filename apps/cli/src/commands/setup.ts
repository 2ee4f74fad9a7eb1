import { join } from "node:path";
import { requireLinux } from "@strongroom/os";
import { parseDuration } from "@strongroom/runtime";
import { type Command, defineCommand } from "../command.ts";
import { LocalError } from "../errors.ts";
import { CONNECTION_FLAGS } from "../http/connection.ts";
import { tokenInUse } from "../http/token-file.ts";
import { fromEnvironment } from "../input/environment.ts";
import { readPem } from "../input/text-input.ts";
import { type Founding, foundCluster } from "../setup/first-machine.ts";
import { JOIN_TTL_FLAG } from "../setup/join-line.ts";
import { joinMachine } from "../setup/joining-machine.ts";
import { alone, layoutOf } from "../setup/layout.ts";
import { Machine } from "../setup/machine.ts";
import { NODE_FLAGS } from "../setup/node-questions.ts";
import { DEFAULT_NODES } from "../setup/plan.ts";
import { restoreMachine } from "../setup/restored-machine.ts";
import { amendSetup } from "./common/setup-again.ts";
import { readBackup } from "./common/setup-backup.ts";
import { askSetupPlan, SETUP_FLAGS, setupPlanRows } from "./common/setup-flags.ts";
import { MOMENT_FLAGS } from "./operator/raft/restore-source.ts";
import { BUCKET_FLAGS } from "./operator/raft/snapshot-source.ts";

const NODES_MAX = 9;

const FOUNDING_FLAGS = {
  nodes: { kind: "integer", help: "Number of nodes. Each but this one gets a join line.", default: DEFAULT_NODES },
  ...JOIN_TTL_FLAG,
  "join-files": {
    kind: "string",
    value: "FILE,FILE…",
    help: "In place of join lines: write a token into the join_file of each other node, and wait until all vote.",
    variable: "STRONGROOM_JOIN_FILES",
  },
} as const;

const RESTORE_FLAGS = {
  restore: {
    kind: "string",
    value: "BACKUP",
    help: "Make the cluster from a backup: a file, a folder for its newest moment, or either as s3://BUCKET/…. The default of -nodes is then that of its plan.",
  },
  until: {
    ...MOMENT_FLAGS.until,
    help: "With -restore of a folder: leave out the writes after this time, such as 2026-01-02T14:02:30Z.",
  },
  timeline: {
    ...MOMENT_FLAGS.timeline,
    help: "With -restore of a folder: use this timeline, as `operator raft snapshot list` shows it.",
  },
  "accept-unsigned": {
    kind: "switch",
    help: "With -restore: accept a snapshot without a signature, such as a stopped node's.",
  },
} as const;

const FOR_NEW_CLUSTER = [...Object.keys({ ...FOUNDING_FLAGS, ...SETUP_FLAGS }), "cluster-name"].filter(
  (name) => name !== "yes",
);

export const setup: Command = defineCommand({
  usage: "[-join | -restore=BACKUP] [options]",
  description: `Sets up a cluster that is fit for production, with one command on each machine. On the first it writes the configuration, starts the server, initializes and unseals it, and shows the shares once. It enables audit, a KV engine and backups, creates an administrator, prints a join line for each other machine, and revokes the root token. With -join it prompts for such a line. With -restore the first machine restores a backup, and prompts for the key shares that were valid at the restored moment. That cluster starts on hold: it revokes and rotates nothing by itself, and archives as a copy.

At a terminal it asks for the settings that you did not give as options. Without a terminal it reads the secrets that it needs from standard input, one on each line. It never overwrites data. If you have written a configuration, it uses that unchanged. After an interruption, run it again. The exit code is 3 if a critical condition is open, the first backup has failed, or the key service would not unseal a node that has joined.

  sudo strongroom setup
  sudo strongroom setup -join
  sudo strongroom setup -restore=/mnt/backups
  sudo strongroom setup -address=node-0.example.org -unseal=awskms \\
    -seal-option kms_key_id=alias/strongroom -backups=s3://backups/prod`,
  flags: {
    join: { kind: "switch", help: "Join the cluster of a join line, which is read from a prompt or standard input." },
    ...RESTORE_FLAGS,
    ...NODE_FLAGS,
    dir: {
      kind: "string",
      value: "DIR",
      help: "Keep configuration, data, logs and backups below DIR, and run the server without systemd.",
      default: "/etc/strongroom, and folders in /var",
    },
    ...FOUNDING_FLAGS,
    ...SETUP_FLAGS,
    timeout: {
      kind: "string",
      value: "DURATION",
      help: "With -join: time to wait for the leader's first call.",
      default: "30s",
    },
    "ca-cert": CONNECTION_FLAGS["ca-cert"],
  },
  async run(context, { flags }) {
    requireLinux("strongroom setup", "Use strongroom server -dev to try Strongroom here.");
    const { terminal, environment } = context;
    const { nodes = FOUNDING_FLAGS.nodes.default, "join-ttl": joinTtl } = flags;
    if (nodes < 1 || nodes > NODES_MAX) throw new LocalError(`-nodes must be from 1 to ${NODES_MAX}.`);
    if (joinTtl !== undefined) secondsOf("join-ttl", joinTtl, "10m");
    const patienceMs = 1000 * secondsOf("timeout", flags.timeout ?? "30s", "1h");
    const caFile = flags["ca-cert"] ?? fromEnvironment(environment, "CACERT");
    const layout = layoutOf(flags.dir);
    const machine = new Machine({
      terminal,
      layout,
      flags,
      calledAs: environment["STRONGROOM_COMMAND"],
      readCa: () => caFile && readPem(caFile, "the CA certificate"),
    });
    const token = tokenInUse(environment);
    const { restore } = flags;
    if (flags.join) {
      refuseFlags(
        flags,
        [...FOR_NEW_CLUSTER, ...Object.keys(RESTORE_FLAGS)],
        "is for the first machine, and cannot be given with -join",
      );
      return alone(layout, () => joinMachine(machine, { patienceMs, token }));
    }
    if (restore !== undefined) {
      const names = FOR_NEW_CLUSTER.filter(
        (name) => name !== "nodes" && !(name in { ...JOIN_TTL_FLAG, ...BUCKET_FLAGS }),
      );
      refuseFlags(flags, names, "is for a new cluster, and cannot be given with -restore");
      const restoring = {
        readBackup: (dataDirectory: string) => readBackup(context, restore, flags, dataDirectory),
        nodes: flags.nodes,
        joinTtl,
        token,
      };
      return alone(layout, () => restoreMachine(machine, restoring));
    }
    refuseFlags(flags, ["accept-unsigned", "until", "timeline"], "needs -restore");
    const joinFiles = (flags["join-files"] ?? fromEnvironment(environment, "JOIN_FILES"))?.split(",") ?? [];
    const founding: Founding = {
      nodes: joinFiles.length > 0 ? joinFiles.length + 1 : nodes,
      joinTtl,
      joinFiles,
      token,
      amend: (connection) => amendSetup(context, flags, connection),
      async askPlan(hasShares) {
        const defaults = { auditFile: join(layout.logs, "audit.log"), backups: layout.backups, hasShares };
        const plan = await askSetupPlan(context, flags, defaults);
        return { plan, rows: setupPlanRows(plan, defaults) };
      },
    };
    return alone(layout, () => foundCluster(machine, founding));
  },
});

function refuseFlags(flags: Readonly<Record<string, unknown>>, names: readonly string[], reason: string): void {
  const wrong = names.find((name) => flags[name] !== undefined && flags[name] !== false);
  if (wrong !== undefined) throw new LocalError(`-${wrong} ${reason}.`);
}

function secondsOf(flag: string, text: string, most: string): number {
  const seconds = parseDuration(text) ?? 0;
  if (seconds < 1 || seconds > (parseDuration(most) ?? 0))
    throw new LocalError(`-${flag} needs a duration from 1s to ${most}.`);
  return seconds;
}
