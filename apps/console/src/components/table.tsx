import { type ReactNode, useState } from "react";
import { Button } from "./button.tsx";

interface TableProps<Row> {
  readonly label: string;
  readonly rows: readonly Row[];
  /** Takes the place of a table without rows. */
  readonly empty?: ReactNode;
  /** Without it a row's key is its position. */
  readonly keyOf?: (row: Row, index: number) => string;
  /** Renders the cell under each heading. The heading `Actions` is for screen readers only. */
  readonly columns: Readonly<Record<string, (row: Row) => ReactNode>>;
  readonly rowsAtOnce?: number;
  /** Lets the cells of a row wrap on a phone, without their headings. */
  readonly wraps?: boolean;
}

/** A table that shows a long list in steps. */
export function Table<Row>(props: TableProps<Row>): ReactNode {
  const { label, rows, empty, keyOf, columns, rowsAtOnce = 200, wraps } = props;
  const [shown, setShown] = useState(rowsAtOnce);
  if (rows.length === 0 && empty) return typeof empty === "string" ? <p className="padded muted">{empty}</p> : empty;
  return (
    // biome-ignore lint/a11y/noNoninteractiveTabindex: the keyboard must be able to scroll a wide table.
    <section className={wraps ? "table wraps" : "table"} aria-label={label} tabIndex={0}>
      <table aria-label={label}>
        <thead>
          <tr>
            {Object.keys(columns).map((heading) => (
              <th key={heading} scope="col">
                <span className={heading === "Actions" ? "unseen" : undefined}>{heading}</span>
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {rows.slice(0, shown).map((row, index) => (
            <tr key={keyOf?.(row, index) ?? index}>
              {Object.entries(columns).map(([heading, cell]) => (
                <td key={heading}>{heading === "Actions" ? <div className="row end">{cell(row)}</div> : cell(row)}</td>
              ))}
            </tr>
          ))}
        </tbody>
      </table>
      {rows.length > shown && (
        <div className="padded">
          <Button onClick={() => setShown(shown + rowsAtOnce)}>Show more ({rows.length - shown} left)</Button>
        </div>
      )}
    </section>
  );
}
