import { EXIT, LocalError } from "../../errors.ts";
import { readInputWord } from "../../input/text-input.ts";
import { FORMAT_FLAG } from "../../output/format.ts";
import { display, print, table } from "../../output/output.ts";
import { type Command, defineApiCommand } from "../common/api-command.ts";

interface Place {
  readonly policy: string;
  readonly path: string;
  readonly line: number;
  readonly column: number;
  readonly because?: string;
}

export const policyExplain: Command = defineApiCommand({
  usage: "[options] PATH [OPERATION]",
  description: `Shows whether the token may perform OPERATION (default read) at PATH, which rule decides this, and which capability is missing otherwise. The operation itself is not performed.

Exit codes: 0 if it is allowed, 2 if it is denied.

  strongroom policy explain secret/app
  strongroom policy explain -accessor=… secret/app update`,
  flags: {
    ...FORMAT_FLAG,
    accessor: { kind: "string", help: "Explain for the token with this accessor." },
    token: { kind: "string", value: "TOKEN | -", help: "Explain for this token; - reads it from standard input." },
    sudo: { kind: "switch", help: "The endpoint also requires the sudo capability." },
    parameters: { kind: "string", value: "JSON", help: "The request's parameters, for rules that restrict them." },
  },
  async run(context, { connect, flags, format, positional }) {
    const [path = "", operation = "read"] = positional;
    const token = flags.token === "-" ? await readInputWord(context, "the token") : flags.token;
    const body = {
      path,
      operation,
      ...(flags.sudo ? { sudo: true } : {}),
      accessor: flags.accessor,
      token,
      ...(flags.parameters === undefined ? {} : { parameters: parametersOf(flags.parameters) }),
    };
    const api = connect({ wrapTtl: undefined });
    const answer = await api.post("sys/policies/explain", body);
    const data = answer.data ?? {};
    await print(context, format, { body: answer, table: () => text(data) });
    return data["allowed"] === true ? EXIT.ok : EXIT.remote;
  },
});

function text(data: Readonly<Record<string, unknown>>): string {
  const verdict =
    data["allowed"] === true
      ? "Allowed"
      : data["depends_on_parameters"] === true
        ? "Depends on the parameters"
        : "Denied";
  const { path, name = path } = data;
  const lines = [
    `${verdict}: ${display(data["operation"])} ${display(name)}`,
    "",
    display(data["explanation"]).replace(JSON.stringify(path), () => JSON.stringify(name)),
  ];
  const rules = [...places(data["rules"], "decides"), ...places(data["overruled"], "overruled")];
  if (rules.length > 0) lines.push("", table(["Rule", "Policy", "Line", ""], rules).trimEnd());
  for (const hint of Array.isArray(data["hints"]) ? data["hints"] : []) lines.push("", display(hint));
  const suggestion = data["suggestion"];
  if (typeof suggestion === "string" && suggestion !== "")
    lines.push("", "What would allow it:", "", suggestion.trimEnd());
  return `${lines.join("\n")}\n`;
}

function places(value: unknown, role: string): string[][] {
  if (!Array.isArray(value)) return [];
  return (value as readonly Place[]).map(({ policy, path, line, column, because }) => [
    path,
    policy,
    `${line}:${column}`,
    because ?? role,
  ]);
}

function parametersOf(text: string): unknown {
  try {
    return JSON.parse(text) as unknown;
  } catch (cause) {
    throw new LocalError("Invalid -parameters: give a JSON object.", { cause });
  }
}
