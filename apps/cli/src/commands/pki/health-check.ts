import { parseDuration } from "@strongroom/runtime";
import { nodeClock } from "@strongroom/runtime/node";
import { EXIT, LocalError, RemoteError } from "../../errors.ts";
import { apiPath } from "../../http/api-path.ts";
import { dataArguments } from "../../input/data-arguments.ts";
import { FORMAT_FLAG } from "../../output/format.ts";
import { print, table } from "../../output/output.ts";
import { type Finding, HEALTH_CHECKS } from "../../pki/health-checks.ts";
import { type Command, defineApiCommand } from "../common/api-command.ts";

type Parameters = Readonly<Record<string, string | number | boolean>>;

const EXIT_CODES: Readonly<Record<Finding["status"], number>> = {
  ok: 0,
  informational: 2,
  warning: 3,
  critical: 4,
  insufficient_permissions: 6,
};
/** The lowest exit code that each value of -return-indicator reports. */
const THRESHOLDS: ReadonlyMap<string, number> = new Map(
  Object.entries({ default: 2, informational: 2, warning: 3, critical: 4, permission: 6 }),
);

export const pkiHealthCheck: Command = defineApiCommand({
  usage: "[options] MOUNT",
  description: `Checks a PKI mount for expiring issuers and CRLs, permissive roles and missing tidy operations.
The exit code is that of the worst finding: 2 informational, 3 warning, 4 critical, 6 a missing permission.
It is 1 if the checks could not run.

  strongroom pki health-check pki
  strongroom pki health-check -list > checks.json`,
  flags: {
    ...FORMAT_FLAG,
    list: { kind: "switch", help: "Print the default configuration and run no check." },
    "health-config": { kind: "string", value: "FILE", help: "JSON with the parameters of checks, as -list prints it." },
    "default-disabled": { kind: "switch", help: "Run only the checks that the configuration enables." },
    "return-indicator": {
      kind: "string",
      value: "LEVEL",
      values: [...THRESHOLDS.keys()],
      default: "informational",
      help: "Exit with 0 for findings below this level.",
    },
  },
  positional: { min: 0, max: 1 },
  async run(context, { connect, flags, format, positional: [mount] }) {
    const checks = Object.entries(HEALTH_CHECKS);
    if (flags.list)
      return print(context, "json", {
        body: Object.fromEntries(checks.map(([name, { parameters }]) => [name, { enabled: true, ...parameters }])),
      });
    if (mount === undefined) throw new LocalError("Give the path of a PKI mount.");
    const threshold = THRESHOLDS.get(flags["return-indicator"] ?? "default");
    if (threshold === undefined) throw new LocalError(`-return-indicator takes ${[...THRESHOLDS.keys()].join(", ")}.`);
    const file = flags["health-config"];
    const config = JSON.parse(file === undefined ? "{}" : await dataArguments(context, [`@${file}`])) as Record<
      string,
      Parameters
    >;
    const target = {
      api: connect(),
      mount: apiPath(mount),
      nowMs: nodeClock.wallMs(),
    };
    await target.api.call({ method: "GET", path: `${target.mount}/cert/ca`, preflight: true }).catch(notRun);

    const body: Record<string, Finding[]> = {};
    for (const [name, check] of checks) {
      const parameters: Parameters = { enabled: !flags["default-disabled"], ...check.parameters, ...config[name] };
      if (String(parameters["enabled"]) !== "false")
        body[name] = await collect(target.mount, check.run({ ...target, limit: (key) => limitOf(parameters, key) }));
    }
    const rows = Object.entries(body).flatMap(([name, findings]) =>
      findings.map(({ status, endpoint, message }) => [name, status, endpoint, message]),
    );
    await print(context, format, { body, table: () => table(["Check", "Status", "Endpoint", "Message"], rows) });
    const worst = Math.max(
      ...Object.values(body)
        .flat()
        .map(({ status }) => EXIT_CODES[status]),
    );
    return worst >= threshold ? worst : EXIT.ok;
  },
});

async function collect(endpoint: string, problems: AsyncIterable<Finding>): Promise<Finding[]> {
  const findings: Finding[] = [];
  try {
    for await (const finding of problems) findings.push(finding);
  } catch (error) {
    if (!(error instanceof RemoteError) || error.status !== 403) notRun(error);
    findings.push({
      status: "insufficient_permissions",
      endpoint,
      message: "The token may not read a path that this check needs.",
    });
  }
  return findings.length > 0 ? findings : [{ status: "ok", endpoint, message: "No problem found." }];
}

/** The usual exit code of a server's error, 2, would read as an informational finding. */
function notRun(error: unknown): never {
  throw error instanceof RemoteError ? new LocalError(error.message, { cause: error }) : error;
}

function limitOf(parameters: Parameters, name: string): number {
  const value = parseDuration(String(parameters[name]));
  if (value === undefined) throw new LocalError(`${name} must be a number or a duration.`);
  return value;
}
