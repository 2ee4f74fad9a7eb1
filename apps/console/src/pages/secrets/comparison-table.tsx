import { type Cell, noteOf, type Offer, type Row, rowId } from "@strongroom/workflows/promote";
import { FileKey } from "lucide-react";
import { type ReactNode, useDeferredValue, useState } from "react";
import { matcher } from "../../api/pages.ts";
import { Button } from "../../components/button.tsx";
import { FilterInput } from "../../components/filter-input.tsx";
import { Segments } from "../../components/form.tsx";
import { KeyName, Visible } from "../../components/invisible.tsx";
import { Badge, Card } from "../../components/layout.tsx";
import { MayLink } from "../../components/may-link.tsx";
import { Empty } from "../../components/states.tsx";
import { Table } from "../../components/table.tsx";
import { counted } from "./retention.ts";
import { apiPath, type Entry, entryAt, folderOf, hrefOf } from "./store.ts";

const VERBS = { missing: "Add", differs: "Replace", hidden: "Replace", elsewhere: "Add a second" };
const FILTERS = { all: "All", missing: "Missing", differs: "Different", equal: "Equal" };
/** A key can be missing in one folder and differ between two others. */
const TESTS: Readonly<Record<keyof typeof FILTERS, (row: Row) => boolean>> = {
  all: () => true,
  missing: ({ verdict }) => verdict === "missing",
  differs: ({ cells }) => cells.some((cell) => cell.state === "value" && cell.letter !== "A"),
  equal: ({ key, verdict }) => key !== undefined && verdict === "equal",
};

interface ComparisonTableProps {
  readonly columns: readonly Entry[];
  readonly rows: readonly Row[];
  readonly choosing: Choosing;
}

/** The rows whose keys can be promoted get a checkbox in the column of the destination. */
interface Choosing {
  /** The column of the destination. Undefined until the user has chosen it. */
  readonly to: number | undefined;
  /** The offer of each row, by its `rowId`. */
  readonly offers: ReadonlyMap<string, Offer>;
  readonly chosen: ReadonlySet<Offer>;
  /** False if a key that seems to be missing may be in a part of the destination that the token cannot see. */
  readonly knowsMissing: boolean;
  readonly onChoose: (offers: readonly Offer[], isChosen: boolean) => void;
}

export function ComparisonTable({ columns, rows, choosing }: ComparisonTableProps): ReactNode {
  const [filter, setFilter] = useState("");
  const [wanted, setWanted] = useState<keyof typeof FILTERS>("all");
  const matches = matcher(useDeferredValue(filter));
  const hits = new Set(rows.filter((row) => TESTS[wanted](row) && matches(`${row.name} ${row.key ?? ""}`)));
  const secrets = new Set([...hits].map(({ name }) => name));
  const shown = rows.filter((row) => (row.key === undefined ? secrets.has(row.name) : hits.has(row)));
  const keys = rows.filter(({ key }) => key !== undefined);
  const count = (test: keyof typeof FILTERS): number => keys.filter(TESTS[test]).length;
  const unknown = keys.filter(({ verdict }) => verdict === "unknown").length;

  const missing = shown.flatMap((row) => choosing.offers.get(rowId(row)) ?? []).filter(isMissing);

  const headings = headingsOf(columns);
  const cells = columns.map((column, index): [string, (row: Row) => ReactNode] => [
    headings[index] ?? "",
    (row) => (
      <div className="cell">
        {cellOf(row, row.cells[index], entryAt(column.mount, column.name + row.name))}
        {index === choosing.to && <Choice row={row} choosing={choosing} />}
      </div>
    ),
  ]);
  return (
    <Card flush>
      <search className="row padded">
        <FilterInput label="Filter by secret or key" value={filter} onChange={setFilter} />
        <Segments label="Show" value={wanted} options={FILTERS} onChange={setWanted} />
        {missing.length > 0 && choosing.knowsMissing && (
          <Button onClick={() => choosing.onChoose(missing, true)}>
            Choose {counted(missing.length, "missing key")}
          </Button>
        )}
      </search>
      <p className="tally muted small" role="status">
        Keys: {count("missing")} missing somewhere, {count("differs")} different, {count("equal")} equal
        {unknown > 0 && `, ${unknown} not readable everywhere`}.
      </p>
      {shown.length === 0 ? (
        <Empty title={rows.length === 0 ? "No secret was found" : "No row matches the filter"} />
      ) : (
        <div className="comparison">
          <Table
            label="Comparison"
            rows={shown}
            keyOf={rowId}
            columns={{ "Secret and key": headingOf, ...Object.fromEntries(cells) }}
          />
        </div>
      )}
    </Card>
  );
}

/** Returns the paths of the columns, without a folder that holds all of them. */
export function headingsOf(columns: readonly Entry[]): string[] {
  const parents = new Set(columns.map((column) => column.name && folderOf(column).path));
  const prefix = parents.size === 1 ? ([...parents][0] ?? "") : "";
  return columns.map(({ path }) => path.slice(prefix.length));
}

function Choice({ row, choosing }: { readonly row: Row; readonly choosing: Choosing }): ReactNode {
  const offer = choosing.offers.get(rowId(row));
  if (offer === undefined) return null;
  const note = noteOf(offer);
  return (
    <>
      {offer.state !== "deleted" && (
        <label className="check">
          <input
            type="checkbox"
            aria-label={`${VERBS[offer.state]} ${row.key}${row.name && ` in ${row.name}`}`}
            checked={choosing.chosen.has(offer)}
            onChange={({ target }) => choosing.onChoose([offer], target.checked)}
          />
          {VERBS[offer.state]}
        </label>
      )}
      {note !== "" && <span className="muted small">{note}</span>}
    </>
  );
}

function isMissing({ state }: Offer): boolean {
  return state === "missing";
}

function headingOf({ name, key }: Row): ReactNode {
  if (key !== undefined) return <KeyName name={key} />;
  return (
    <strong>
      <FileKey />
      <span>{name === "" ? "Secret" : <Visible text={name} />}</span>
    </strong>
  );
}

function cellOf(row: Row, cell: Cell | undefined, entry: Entry): ReactNode {
  switch (cell?.state) {
    case "present":
      return (
        <MayLink path={apiPath(entry, "data")} needs="read" href={hrefOf(entry.path)}>
          exists<span className="unseen"> {entry.path}</span>
        </MayLink>
      );
    case "value":
      return (
        <Badge tone={TESTS.equal(row) ? "good" : TESTS.differs(row) ? "info" : "neutral"}>
          {TESTS.equal(row) ? "equal" : `value ${cell.letter}`}
          {cell.isEmpty && ", empty"}
        </Badge>
      );
    case "missing":
    case "deleted":
      return <Badge tone="bad">{cell.state}</Badge>;
    case "unreadable":
    case undefined:
      return <span className="muted small nowrap">not readable</span>;
  }
}
