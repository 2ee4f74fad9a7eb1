/** A comparison in which the user chooses keys of one column for another, and saves them as one change. */

import { variableNamesIn } from "@strongroom/variables";
import { type Column, noteOf, type Offer, offersBetween, rowId, staleKeys } from "@strongroom/workflows/promote";
import { folderOf as sharedFolderOf } from "@strongroom/workflows/shares";
import { type ReactNode, useState } from "react";
import { OutdatedError } from "../../api/outdated.ts";
import { useLoad } from "../../api/queries.ts";
import { type Rules, useRules } from "../../api/rules.ts";
import { api } from "../../api/workflows.ts";
import { Button } from "../../components/button.tsx";
import { Checkbox, SelectField } from "../../components/form.tsx";
import { Failure, Notes } from "../../components/states.tsx";
import { readSecrets } from "./batch.ts";
import { ComparisonTable, headingsOf } from "./comparison-table.tsx";
import { KeysReview } from "./keys-review.tsx";
import type { Comparison } from "./read-comparison.ts";
import { counted } from "./retention.ts";
import { apiPath, dataIn, type Entry, entryAt } from "./store.ts";

/** The paths of two columns. Each is empty until the user has chosen it: names do not say which one is production. */
interface Direction {
  readonly from: string;
  readonly to: string;
}

export function Promotion({ columns, comparison }: { columns: readonly Entry[]; comparison: Comparison }): ReactNode {
  const rules = useRules();
  const [direction, setDirection] = useState<Direction>({ from: "", to: "" });
  // Each choice holds only while the row offers the same. A gap that was filled meanwhile must not be replaced unasked.
  const [choices, setChoices] = useState<ReadonlyMap<string, Offer["state"] | undefined>>(new Map());
  const [creates, setCreates] = useState(false);
  const [review, setReview] = useState<Pick<ReviewProps, "place" | "secrets" | "command" | "notes">>();
  const [result, setResult] = useState<readonly string[]>([]);
  const indexOf = (path: string): number => columns.findIndex((column) => column.path === path);
  const [from, to] = [indexOf(direction.from), indexOf(direction.to)];
  const [source, target] = [columns[from], columns[to]];
  const query = useLoad(["offers", direction, comparison.time], async () =>
    source && target
      ? await offersBetween(columnOf(comparison, source, from), columnOf(comparison, target, to), variableNamesIn)
      : null,
  );
  const { offers: all = [], isNew = false, unseen = [], knowsReferences = true } = query.data ?? {};
  const offers = all.filter(({ name }) => target !== undefined && mayWrite(rules, target, name));
  const chosen = offers.filter((offer) => choices.get(rowId(offer)) === offer.state);
  const choose = (some: readonly Offer[], isChosen: boolean): void => {
    setChoices(new Map([...choices, ...some.map((each) => [rowId(each), isChosen ? each.state : undefined] as const)]));
    setResult([]);
  };
  const turn = (next: Direction): void => {
    setDirection(next);
    setChoices(new Map());
    setCreates(false);
  };
  const headings = headingsOf(columns);
  const options = { "": "Choose", ...Object.fromEntries(columns.map(({ path }, i) => [path, headings[i] ?? path])) };
  const doubts = [
    target?.path.endsWith("/") &&
      unseen.length > 0 &&
      `Your token cannot see the keys of ${unseen.join(", ")}, so it cannot tell which variables are missing.`,
    !knowsReferences && `Your token may not read the references of ${direction.to}, so a key there may follow one.`,
  ].filter((text) => typeof text === "string");
  return (
    <>
      <div className="row bottom direction">
        <SelectField<string>
          label="Promote from"
          options={options}
          value={direction.from}
          onChange={(path) => turn({ from: path, to: path === direction.to ? "" : direction.to })}
        />
        <SelectField<string>
          label="To"
          options={options}
          value={direction.to}
          onChange={(path) => turn({ from: path === direction.from ? "" : direction.from, to: path })}
        />
      </div>
      <Failure error={query.error} />
      <Notes tone="warn" lines={doubts} />
      <Notes tone={result.length > 1 ? "warn" : "good"} lines={result} />
      <ComparisonTable
        columns={columns}
        rows={comparison.rows}
        choosing={{
          to: target && to,
          offers: new Map(offers.map((offer) => [rowId(offer), offer])),
          chosen: new Set(chosen),
          knowsMissing: unseen.length === 0 || !direction.to.endsWith("/"),
          onChoose: choose,
        }}
      />
      {chosen.length > 0 && target !== undefined && (
        <div className="card row padded chosen">
          <p className="grow" role="status">
            {counted(chosen.length, "key")} from {headings[from]} for {headings[to]}
          </p>
          {isNew && <Checkbox label={`Create ${target.path}`} checked={creates} onChange={setCreates} />}
          <Button onClick={() => setChoices(new Map())}>Clear</Button>
          <Button
            look="primary"
            disabled={isNew && !creates}
            onClick={() =>
              setReview({
                place: target,
                secrets: secretsOf(comparison, chosen, { from, to }),
                command: commandOf(chosen, direction, { isNew }),
                notes: chosen.flatMap((offer) => (noteOf(offer) === "" ? [] : `${offer.key}: ${noteOf(offer)}.`)),
              })
            }
          >
            Review changes
          </Button>
        </div>
      )}
      {review !== undefined && (
        <Review
          {...review}
          onSaved={(text, warnings) => {
            setResult([text, ...warnings]);
            setChoices(new Map());
            setReview(undefined);
          }}
          onClose={() => setReview(undefined)}
        />
      )}
    </>
  );
}

type ReviewProps = Omit<Parameters<typeof KeysReview>[0], "wanted" | "seen" | "check"> & {
  readonly secrets: ReturnType<typeof secretsOf>;
};

function Review({ secrets, ...props }: ReviewProps): ReactNode {
  const rules = useRules();
  return <KeysReview {...props} wanted={secrets} seen={secrets} check={() => requireAsCompared(secrets, rules)} />;
}

/** Throws `OutdatedError` if a chosen value has changed at its source. */
async function requireAsCompared(secrets: ReviewProps["secrets"], rules: Rules): Promise<void> {
  const sources = secrets.map(({ sourceEntry }) => sourceEntry);
  for (const [index, { entry, snapshot }] of (await readSecrets(sources, rules)).entries()) {
    const [stale] = staleKeys(secrets[index]?.set ?? {}, dataIn(snapshot));
    if (stale === undefined) continue;
    const text = `Nothing was saved, because ${stale} has changed in ${entry.path}. Go back to the new comparison.`;
    throw new OutdatedError(() => text, { isFinal: true });
  }
}

function mayWrite({ may }: Rules, { mount, name }: Entry, below: string): boolean {
  return may(apiPath(entryAt(mount, name + below), "data"), "create", "update", "patch");
}

function columnOf({ held }: Comparison, { mount, name, hasVersions }: Entry, index: number): Column {
  const start = name.lastIndexOf("/") + 1;
  return {
    api,
    folder: sharedFolderOf({ mount: mount.path, hasVersions }, name.slice(0, start)),
    secret: name.slice(start),
    secrets: new Map([...held].map(([each, cells]) => [each, cells[index] ?? { state: "missing" }])),
  };
}

function commandOf(chosen: readonly Offer[], { from, to }: Direction, { isNew }: { isNew: boolean }): string[] {
  const keys = chosen.map(({ name, key }) => `-key=${name && `${name}#`}${key}`);
  const isForced = chosen.some(({ state }) => state === "elsewhere");
  return ["kv", "promote", ...(isNew ? ["-create"] : []), ...(isForced ? ["-force"] : []), ...keys, from, to];
}

/** Returns each destination as it was compared, with the values that it takes. */
function secretsOf({ secrets }: Comparison, chosen: readonly Offer[], { from, to }: { from: number; to: number }) {
  return [...Map.groupBy(chosen, ({ name }) => name)].flatMap(([name, offers]) => {
    const [source, target] = [secrets.get(name)?.[from], secrets.get(name)?.[to]];
    if (source === undefined || target === undefined) return [];
    const keys = new Set(offers.map(({ key }) => key));
    const set = Object.fromEntries(Object.entries(dataIn(source.snapshot)).filter(([key]) => keys.has(key)));
    const read = { path: apiPath(source.entry, "data"), version: source.snapshot.version ?? 0 };
    return { ...target, set, source: read, sourceEntry: source.entry };
  });
}
