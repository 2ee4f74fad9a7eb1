/** Compares the secrets of several folders. The result tells which values are equal, and holds none of them. */
import { canonicalJson } from "@strongroom/json/exact";

type Data = Readonly<Record<string, unknown>>;

/** What a folder has under a name. Only the keys of an outline are known. */
export type Held =
  | { readonly state: "present" | "outline"; readonly data: Data }
  | { readonly state: "missing" | "deleted" | "unreadable" };

export type Cell =
  | { readonly state: "missing" | "deleted" | "unreadable" | "present" }
  /** Equal values of a row have the same letter. */
  | { readonly state: "value"; readonly letter: string; readonly isEmpty: boolean };

export interface Row {
  readonly name: string;
  /** Undefined in the row of the secret itself. */
  readonly key?: string;
  readonly cells: readonly Cell[];
  /** `unknown` if no difference was seen, but a value could not be read. */
  readonly verdict: "missing" | "differs" | "unknown" | "equal";
}

const STAGES = ["local", "dev", "test", "qa", "stag", "preprod", "prod"];

/** Returns the row of a secret, followed by one for each key that it has in any folder. */
export function rowsOf(name: string, held: readonly Held[]): Row[] {
  const keys = new Set(held.flatMap((each) => ("data" in each ? Object.keys(each.data) : [])));
  const rows = [...keys].sort().map((key): Row => {
    const seen: string[] = [];
    const cells = held.map((each): Cell => {
      if (!("data" in each)) return each;
      if (!Object.hasOwn(each.data, key)) return { state: "missing" };
      if (each.state === "outline") return { state: "unreadable" };
      const text = canonicalJson(each.data[key] ?? null);
      if (!seen.includes(text)) seen.push(text);
      return { state: "value", letter: String.fromCodePoint(65 + seen.indexOf(text)), isEmpty: text === '""' };
    });
    return { name, key, cells, verdict: verdictOf(cells, seen.length > 1) };
  });
  const cells = held.map((each): Cell => ("data" in each ? { state: "present" } : each));
  return [{ name, cells, verdict: verdictOf(cells, false) }, ...rows];
}

export function rowId({ name, key }: Pick<Row, "name" | "key">): string {
  return JSON.stringify([name, key]);
}

/** Sorts columns such as `dev/`, `staging/` and `production/` for display. It is a guess, so no direction may follow from it. */
export function byStage(first: string, second: string): number {
  const stageOf = (name: string): number => STAGES.findLastIndex((stage) => name.toLowerCase().includes(stage));
  return stageOf(first) - stageOf(second) || first.localeCompare(second);
}

function verdictOf(cells: readonly Cell[], differs: boolean): Row["verdict"] {
  if (cells.some(({ state }) => state === "missing" || state === "deleted")) return "missing";
  if (differs) return "differs";
  return cells.some(({ state }) => state === "unreadable") ? "unknown" : "equal";
}
