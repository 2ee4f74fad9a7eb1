import {
  type Baseline,
  baselineOf,
  type HistoryOptions,
  listHistory,
  parseBaseline,
  Repository,
  reportOf,
  Scan,
  sarifOf,
  scanHistory,
  scanInput,
  scanPath,
  scanPush,
  scanStaged,
  scanVerdict,
  withoutKnown,
} from "@strongroom/leaks";
import { isInputRedirected, MODE } from "@strongroom/os";
import { replaceFile } from "@strongroom/os/files";
import { asError } from "@strongroom/runtime";
import { attempt, LocalError } from "../../errors.ts";
import type { Connection } from "../../http/connection.ts";
import type { Context } from "../../input/context.ts";
import { readText } from "../../input/text-input.ts";
import { type ClusterValues, clusterValues } from "../../leaks/cluster-values.ts";
import { findingsTable, omissionLines, summaryLine } from "../../leaks/findings-text.ts";
import { counted } from "../../output/counted.ts";
import { jsonText } from "../../output/json-text.ts";
import { ProgressBar } from "../../output/progress-bar.ts";
import { type Command, defineApiCommand } from "../common/api-command.ts";

interface Source {
  readonly name: string;
  readonly read: (scan: Scan) => Promise<void>;
}

type GitOptions = HistoryOptions & { readonly history: boolean; readonly staged: boolean | undefined };

const EXIT_OF = { yes: 0, no: 1, unknown: 2 } as const;
const STANDARD_INPUT = "(standard input)";
const FORMATS = ["table", "json", "sarif"];

export const leaksScan: Command = defineApiCommand({
  usage: "[options] [PATH… | -]",
  description: `Searches files, folders, zip and tar archives, images of docker save or standard input for secrets, and never prints a value. It reads standard input only for - and -pre-push. Without a PATH it searches the current folder, but refuses if standard input is a pipe or a file: give . in scripts. It needs no server to find cloud keys, private keys, tokens and key shares. With -match it also finds the cluster's own secrets and their secret parts, also escaped, encoded or in old versions: it reads them with your token and compares them on this machine.

Exit codes: 0 if what was read is clean, 1 with findings, 2 without findings if an input was empty or not read, or -match has no value. A file in a folder that cannot be decoded, such as an xz archive, a PDF file or a picture, is named as skipped and does not change the exit code.

  strongroom leaks scan
  strongroom leaks scan -history -match=secret/
  strongroom leaks scan -range=origin/main..HEAD -exclude=testdata
  docker save app:latest | strongroom leaks scan -match=secret/app/ -`,
  flags: {
    match: {
      kind: "list",
      value: "PATH",
      help: "Find the values of this KV mount, folder or secret. May be given more than once.",
    },
    history: { kind: "switch", help: "Search all commits of the git repository at PATH." },
    range: { kind: "string", value: "A..B", help: "Search only what these commits add, such as main..HEAD." },
    reflog: { kind: "switch", help: "With -history, also search amended and abandoned commits." },
    exclude: {
      kind: "list",
      value: "PATTERN",
      help: "Pass over the paths that match, as in .gitignore. May be given more than once.",
    },
    staged: { kind: "switch", help: "Search what the next commit adds." },
    "pre-push": {
      kind: "string",
      value: "REMOTE",
      help: "In a pre-push hook, search what git sends to this remote. Give the hook's first argument.",
    },
    format: { kind: "string", values: FORMATS, help: "Output format: table, json or sarif.", default: "table" },
    baseline: { kind: "string", value: "FILE", help: "Do not report the findings that this file accepts." },
    "write-baseline": { kind: "string", value: "FILE", help: "Accept all findings: write them to this file." },
  },
  positional: { min: 0, max: Number.POSITIVE_INFINITY },
  errorExit: EXIT_OF.unknown,
  paths: { PATH: "other", "-match": "pattern" },
  async run(context, { flags, positional, readConnection }) {
    const { terminal } = context;
    const {
      format = "table",
      range,
      reflog,
      staged,
      exclude,
      "write-baseline": newBaseline,
      "pre-push": remote,
    } = flags;
    const history = flags.history || range !== undefined;
    if (!FORMATS.includes(format)) throw new LocalError(`Invalid output format "${format}": use table, json or sarif.`);
    if (history && staged) throw new LocalError(`Give either ${flags.history ? "-history" : "-range"} or -staged.`);
    if (remote !== undefined && (history || staged || positional.length > 0))
      throw new LocalError("-pre-push reads standard input: give no PATH, -history, -range or -staged.");
    if (reflog && (!history || range !== undefined)) throw new LocalError("-reflog needs -history, without -range.");
    if (range === "" || exclude.some((pattern) => /^[./]*$|^!/.test(pattern)))
      throw new LocalError("-range must not be empty, and -exclude needs a name without a leading !.");
    const baseline = flags.baseline === undefined ? undefined : readBaseline(flags.baseline);
    const sources = sourcesOf(positional, { remote, history, staged, range, reflog });
    const matched = flags.match.length === 0 ? undefined : await valuesOf(context, readConnection(), flags.match);

    let bar: ProgressBar | undefined;
    const scan = new Scan({
      values: matched?.values,
      exclude,
      onProgress: (total) => {
        bar ??= new ProgressBar(terminal, "Scanning", total);
        bar.add();
      },
    });
    const denied = matched?.denied ?? [];
    if (denied.length > 0)
      scan.omit("-match", `the token may not read ${denied.length} secrets or folders, such as ${denied[0]}`, false);
    for (const { name, read } of sources) {
      await read(scan).catch((error: unknown) => scan.omit(name, asError(error).message, true));
      bar?.end();
      bar = undefined;
    }

    const isIncomplete = scanVerdict(scan, []).answer === "unknown";
    if (newBaseline !== undefined && !isIncomplete) writeBaseline(newBaseline, await baselineOf(scan));
    const unaccepted = baseline === undefined ? scan.findings : await withoutKnown(scan, baseline);
    const findings = newBaseline === undefined || isIncomplete ? unaccepted : [];
    terminal.error(omissionLines(scan));
    if (format === "table") terminal.out(findingsTable(findings) + summaryLine(scan, findings));
    else terminal.out(jsonText(terminal, (format === "json" ? reportOf : sarifOf)(scan, findings)));
    if (newBaseline !== undefined && isIncomplete)
      throw new LocalError("The scan is incomplete, so no baseline was written.");
    return EXIT_OF[scanVerdict(scan, findings).answer];
  },
});

/** Throws `LocalError` if the command line does not say whether standard input is meant. */
function sourcesOf(
  paths: readonly string[],
  { remote, ...options }: GitOptions & { readonly remote: string | undefined },
): readonly Source[] {
  if (remote !== undefined) {
    const push = { repository: new Repository("."), remote };
    return [{ name: STANDARD_INPUT, read: (scan) => scanPush(scan, process.stdin, push) }];
  }
  const readsGit = options.history || options.staged === true;
  // A command inherits its input, which may be the rest of the script that runs it.
  if (paths.length === 0 && !readsGit && isInputRedirected()) {
    throw new LocalError(
      'Standard input is a pipe or a file, so say what to scan: . for the current folder, - for standard input, or -pre-push="$1" in a pre-push hook.',
    );
  }
  return (paths.length > 0 ? paths : ["."]).map((path) =>
    path === "-" && !readsGit
      ? { name: STANDARD_INPUT, read: (scan) => scanInput(scan, STANDARD_INPUT, process.stdin) }
      : { name: path, read: sourceAt(path, options) },
  );
}

/** Returns the function that scans a path. Git begins to list a history at once, while the cluster's values are read. */
function sourceAt(path: string, { history, staged, ...options }: GitOptions): Source["read"] {
  if (!history && !staged) return (scan) => scanPath(scan, path);
  const repository = new Repository(path);
  const listing = history ? listHistory(repository, options) : undefined;
  // The scan reports the failure later.
  listing?.catch(() => undefined);
  return async (scan) =>
    await (listing === undefined ? scanStaged(scan, repository) : scanHistory(scan, await listing));
}

async function valuesOf(
  { terminal }: Context,
  connection: Connection,
  paths: readonly string[],
): Promise<ClusterValues> {
  const matched = await clusterValues(connection, paths, terminal);
  const { values, secrets } = matched;
  const ignored = values.ignored === 0 ? "" : `; ${counted(values.ignored, "short or common value")} ignored`;
  terminal.error(`Matching ${counted(values.size, "value")} of ${counted(secrets, "secret")}${ignored}.\n`);
  return matched;
}

function readBaseline(file: string): Baseline {
  const text = readText(file, "the baseline");
  return attempt(`Cannot use ${file}`, () => parseBaseline(text), ". Create one with -write-baseline.");
}

function writeBaseline(file: string, baseline: Baseline): void {
  attempt(`Cannot write ${file}`, () => replaceFile(file, `${JSON.stringify(baseline, undefined, 2)}\n`, MODE.shared));
}
