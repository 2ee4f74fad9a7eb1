import { FileKey } from "lucide-react";
import { type ReactNode, useDeferredValue, useState } from "react";
import { FilterInput } from "../../components/filter-input.tsx";
import { Segments } from "../../components/form.tsx";
import { KeyName, Visible } from "../../components/invisible.tsx";
import { Badge, Card } from "../../components/layout.tsx";
import { MayLink } from "../../components/may-link.tsx";
import { matcher } from "../../components/name-list.tsx";
import { Empty } from "../../components/states.tsx";
import { Table } from "../../components/table.tsx";
import type { Cell, Row } from "./comparison.ts";
import { apiPath, type Entry, entryAt, folderOf, hrefOf } from "./store.ts";

const FILTERS = { all: "All", missing: "Missing", differs: "Different", equal: "Equal" };
/** A key can be missing in one folder and differ between two others. */
const TESTS: Readonly<Record<keyof typeof FILTERS, (row: Row) => boolean>> = {
  all: () => true,
  missing: ({ verdict }) => verdict === "missing",
  differs: ({ cells }) => cells.some((cell) => cell.state === "value" && cell.letter !== "A"),
  equal: ({ key, verdict }) => key !== undefined && verdict === "equal",
};

export function ComparisonTable({ columns, rows }: { columns: readonly Entry[]; rows: readonly Row[] }): ReactNode {
  const [filter, setFilter] = useState("");
  const [wanted, setWanted] = useState<keyof typeof FILTERS>("all");
  const matches = matcher(useDeferredValue(filter));
  const hits = new Set(rows.filter((row) => TESTS[wanted](row) && matches(`${row.name} ${row.key ?? ""}`)));
  const secrets = new Set([...hits].map(({ name }) => name));
  const shown = rows.filter((row) => (row.key === undefined ? secrets.has(row.name) : hits.has(row)));
  const keys = rows.filter(({ key }) => key !== undefined);
  const count = (test: keyof typeof FILTERS): number => keys.filter(TESTS[test]).length;
  const unknown = keys.filter(({ verdict }) => verdict === "unknown").length;

  const parents = new Set(columns.map((column) => column.name && folderOf(column).path));
  const prefix = parents.size === 1 ? ([...parents][0] ?? "") : "";
  const cells = columns.map((column, index): [string, (row: Row) => ReactNode] => [
    column.path.slice(prefix.length),
    (row) => cellOf(row, row.cells[index], entryAt(column.mount, column.name + row.name)),
  ]);
  return (
    <Card flush>
      <search className="row padded">
        <FilterInput label="Filter by secret or key" value={filter} onChange={setFilter} />
        <Segments label="Show" value={wanted} options={FILTERS} onChange={setWanted} />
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
            keyOf={({ name, key }) => JSON.stringify([name, key])}
            columns={{ "Secret and key": headingOf, ...Object.fromEntries(cells) }}
          />
        </div>
      )}
    </Card>
  );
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
