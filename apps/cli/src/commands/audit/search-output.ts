/** Prints the pages of a search as they arrive, so that a long result needs no memory. */
import type { FoundRequest, SearchGap } from "@strongroom/audit";
import type { Verdict } from "@strongroom/runtime";
import { csvLine } from "../../output/csv.ts";
import { table } from "../../output/output.ts";
import { withoutControls } from "../../output/stream-output.ts";

export interface SearchPrinter {
  readonly isJson?: true;
  /** `isFirst`: no request was printed before. */
  page(requests: readonly FoundRequest[], isFirst: boolean): string;
  end(result: SearchEnd): string;
}

/** Another path of the one secret that was searched for. */
export interface RelatedPath extends Readonly<Record<"path" | "name" | "time", string>> {
  readonly kind: keyof typeof RELATIONS;
}

export interface SearchEnd {
  readonly related?: readonly RelatedPath[];
  readonly isEmpty: boolean;
  readonly more: boolean;
  readonly gaps: readonly SearchGap[];
  /** Whether the list has all requests up to its last one. */
  readonly verdict: Verdict;
}

const CSV_COLUMNS = [
  "time",
  "client",
  "entity_id",
  "address",
  "operation",
  "path",
  "via",
  "version",
  "result",
  "error",
  "request_id",
  "node",
  "token",
  "parent",
  "role",
  "person",
  "person_id",
  "created",
  "recorded_path",
  "maker",
  "approved_by",
  "reason",
  "emergency",
] as const;
const TABLE_HEADER = ["Time", "Client", "Token", "Parent", "Role", "Person", "Address", "Operation", "Path", "Result"];
const RELATIONS = {
  moved_from: "The secret was moved from",
  copied_from: "The secret was copied from",
  copied_to: "The secret was copied to",
  moved_to: "A secret at this path was moved to",
  promoted: "Keys were promoted between the secret and",
};
const JSON_START = '{"requests":[';

export const SEARCH_PRINTERS: ReadonlyMap<string, SearchPrinter> = new Map<string, SearchPrinter>([
  [
    "table",
    {
      page(requests, isFirst) {
        const text = table(TABLE_HEADER, requests.map(tableRow));
        return isFirst ? text : text.split("\n").slice(2).join("\n");
      },
      end: () => "",
    },
  ],
  [
    "json",
    {
      isJson: true,
      page: (requests, isFirst) =>
        `${isFirst ? JSON_START : ","}\n${requests.map((found) => jsonOf({ ...found, name: undefined })).join(",\n")}`,
      end: ({ isEmpty, more, gaps, verdict, related }) =>
        `${isEmpty ? JSON_START : "\n"}],"more":${more},"complete":${verdict.answer === "yes"},"gaps":${jsonOf(gaps)},"verdict":${jsonOf(verdict)}${related ? `,"related":${jsonOf(related)}` : ""}}\n`,
    },
  ],
  [
    "csv",
    {
      page: (requests, isFirst) => (isFirst ? csvLine(CSV_COLUMNS) : "") + requests.map(csvRow).join(""),
      end: ({ isEmpty }) => (isEmpty ? csvLine(CSV_COLUMNS) : ""),
    },
  ],
]);

export function relatedLine({ kind, name, time }: RelatedPath): string {
  return `${withoutControls(`${RELATIONS[kind]} ${name} at ${time}`)}.\n`;
}

function jsonOf(value: object): string {
  return withoutControls(JSON.stringify(value));
}

function tableRow(found: FoundRequest): string[] {
  const { time, client, token, parent, role, person, address, operation, path, via, version, result, error } = found;
  const outcome = [
    result === "error" ? `error: ${error}` : result,
    version > 0 && `version ${version}`,
    found.recorded_path && `at ${found.recorded_path}`,
    via && `via ${via}`,
    found.maker && `token made by ${found.maker}`,
    found.created && `created ${found.created}`,
    found.approved_by && `approved by ${found.approved_by.join(" and ")}`,
    found.emergency && "emergency",
    found.reason && `reason ${JSON.stringify(found.reason)}`,
  ];
  const cells = [
    time,
    client,
    token,
    parent,
    role,
    found.person_id && person,
    address,
    operation,
    found.name ?? path,
    outcome.filter(Boolean).join(", "),
  ];
  return cells.map((cell) => withoutControls(cell) || "-");
}

/** A quoted cell keeps its line breaks and tabs. Other controls could command a terminal. */
function csvRow(found: FoundRequest): string {
  const shown = (text: string): string => text.replaceAll(/[^\t\r\n]+/g, withoutControls);
  const cells = { ...found, approved_by: found.approved_by?.join(", "), emergency: found.emergency && "true" };
  return csvLine(CSV_COLUMNS.map((name) => (name === "version" ? found.version || "" : shown(cells[name] ?? ""))));
}
