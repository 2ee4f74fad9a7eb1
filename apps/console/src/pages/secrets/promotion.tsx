/** A comparison in which the user chooses keys of one column for another, and saves them as one change. */

import { type Direction, offerOf, type Row, rowId } from "@strongroom/workflows/promote";
import { type ReactNode, useState } from "react";
import { useRules } from "../../api/rules.ts";
import { Button } from "../../components/button.tsx";
import { SelectField } from "../../components/form.tsx";
import { Notes } from "../../components/states.tsx";
import { ComparisonTable, headingsOf } from "./comparison-table.tsx";
import { KeysReview } from "./keys-review.tsx";
import type { Comparison } from "./read-comparison.ts";
import { counted } from "./retention.ts";
import { apiPath, dataIn, type Entry, entryAt } from "./store.ts";

export function Promotion({ columns, comparison }: { columns: readonly Entry[]; comparison: Comparison }): ReactNode {
  const { may } = useRules();
  const [direction, setDirection] = useState<Direction>({ from: columns.length - 2, to: columns.length - 1 });
  // Each choice holds only while the row offers the same. A gap that was filled meanwhile must not be replaced unasked.
  const [choices, setChoices] = useState<ReadonlyMap<string, string | undefined>>(new Map());
  const [isReviewing, setReviewing] = useState(false);
  const [result, setResult] = useState<readonly string[]>([]);
  const [source, target] = [columns[direction.from], columns[direction.to]];
  if (source === undefined || target === undefined) return null;

  const offer = (row: Row): ReturnType<typeof offerOf> => {
    const path = apiPath(entryAt(target.mount, target.name + row.name), "data");
    return may(path, "create", "update", "patch") ? offerOf(row, direction) : undefined;
  };
  const offered = comparison.rows.filter((row) => offer(row) !== undefined && isKnown(comparison, row, direction));
  const chosen = offered.filter((row) => choices.get(rowId(row)) === offer(row));
  const gaps = offered.filter((row) => offer(row) === "Add");
  const choose = (rows: readonly Row[], isChosen: boolean): void => {
    setChoices(new Map([...choices, ...rows.map((row) => [rowId(row), isChosen ? offer(row) : undefined] as const)]));
    setResult([]);
  };
  const turn = (next: Direction): void => {
    setDirection(next.from === next.to ? { from: direction.to, to: direction.from } : next);
    setChoices(new Map());
  };
  const options = Object.fromEntries(headingsOf(columns).entries());
  const secrets = secretsOf(comparison, chosen, direction);
  return (
    <>
      <div className="row bottom direction">
        <SelectField
          label="Promote from"
          options={options}
          value={String(direction.from)}
          onChange={(from) => turn({ ...direction, from: Number(from) })}
        />
        <SelectField
          label="To"
          options={options}
          value={String(direction.to)}
          onChange={(to) => turn({ ...direction, to: Number(to) })}
        />
        {gaps.length > 0 && (
          <Button onClick={() => choose(gaps, true)}>Choose {counted(gaps.length, "missing key")}</Button>
        )}
      </div>
      <Notes tone={result.length > 1 ? "warn" : "good"} lines={result} />
      <ComparisonTable
        columns={columns}
        rows={comparison.rows}
        choosing={{ direction, offered: new Set(offered), chosen: new Set(chosen), onChoose: choose }}
      />
      {chosen.length > 0 && (
        <div className="card row padded chosen">
          <p className="grow" role="status">
            {counted(chosen.length, "key")} for {options[direction.to]}
          </p>
          <Button onClick={() => setChoices(new Map())}>Clear</Button>
          <Button look="primary" onClick={() => setReviewing(true)}>
            Review changes
          </Button>
        </div>
      )}
      {isReviewing && (
        <Review
          place={target}
          secrets={secrets}
          command={[
            "kv",
            "promote",
            ...chosen.map(({ name, key }) => `-key=${name && `${name}#`}${key}`),
            source.path,
            target.path,
          ]}
          onSaved={(text, warnings) => {
            setResult([text, ...warnings]);
            setChoices(new Map());
            setReviewing(false);
          }}
          onClose={() => setReviewing(false)}
        />
      )}
    </>
  );
}

type ReviewProps = Omit<Parameters<typeof KeysReview>[0], "wanted" | "seen"> & {
  readonly secrets: ReturnType<typeof secretsOf>;
};

/** Keeps the values that were chosen, although a refused save makes the page behind it compare again. */
function Review({ secrets, ...props }: ReviewProps): ReactNode {
  const [{ kept, command }] = useState({ kept: secrets, command: props.command ?? [] });
  return <KeysReview {...props} command={command} wanted={kept} seen={kept} />;
}

/** A destination that shows only its keys cannot be compared by the node, so nothing is offered for it. */
function isKnown({ secrets }: Comparison, { name }: Row, { to }: Direction): boolean {
  return secrets.get(name)?.[to]?.snapshot.state !== "unreadable";
}

/** Returns each destination as it was compared, with the values that it takes. */
function secretsOf({ secrets }: Comparison, chosen: readonly Row[], { from, to }: Direction) {
  return [...Map.groupBy(chosen, ({ name }) => name)].flatMap(([name, rows]) => {
    const [source, target] = [secrets.get(name)?.[from], secrets.get(name)?.[to]];
    if (source === undefined || target === undefined) return [];
    const keys = new Set(rows.map(({ key }) => key));
    const set = Object.fromEntries(Object.entries(dataIn(source.snapshot)).filter(([key]) => keys.has(key)));
    return { ...target, set };
  });
}
