/** Imports a `.env` file into a secret, or into a folder. The file is read in the browser, by the parser of the commands. */
import { looksLikeEnvFile, parseEnvFile, preambleOf, variableWarnings } from "@strongroom/variables";
import { type ReactNode, useState } from "react";
import type { JsonObject } from "../../api/json.ts";
import { goTo } from "../../api/location.ts";
import { useAction } from "../../api/queries.ts";
import { useRules } from "../../api/rules.ts";
import { Button, SubmitButton } from "../../components/button.tsx";
import { Checkbox, Form, Segments, TextField } from "../../components/form.tsx";
import { Page } from "../../components/layout.tsx";
import { Failure, Notes } from "../../components/states.tsx";
import { useDraft } from "../../session/drafts.ts";
import { placesTo } from "./crumbs.ts";
import { dataOfJson } from "./fields.ts";
import { FileText } from "./file-text.tsx";
import { KeysReview } from "./keys-review.tsx";
import { report } from "./report.tsx";
import { counted } from "./retention.ts";
import { Review } from "./review.tsx";
import {
  apiPath,
  dataIn,
  type Entry,
  entryAt,
  hrefOf,
  isCubbyhole,
  NAME_RULE,
  readSecret,
  type Snapshot,
} from "./store.ts";

interface Parsed {
  readonly data?: JsonObject;
  readonly warnings?: readonly string[];
  readonly error?: Error;
}

export function Import({ entry }: { readonly entry: Entry }): ReactNode {
  const rules = useRules();
  const [text = "", setText] = useDraft<string>(`/import/${entry.path}`);
  const [layout, setLayout] = useState<"one" | "many">("one");
  const [name, setName] = useState("env");
  const [removesOthers, setRemovesOthers] = useState(false);
  const [edit, setEdit] = useState<{ base: Snapshot; data: JsonObject; isPatch: boolean }>();
  const [isBatchOpen, setBatchOpen] = useState(false);
  const isFolder = entry.path.endsWith("/");
  const target = isFolder ? entryAt(entry.mount, entry.name + name) : entry;
  const { data, warnings = [], error } = parsed(text);
  const prepare = useAction(async (given: JsonObject) => {
    const base = await readSecret(target, rules);
    const isHidden = base.state === "unreadable" && base.version !== 0;
    const isPatch = isHidden && !removesOthers && target.hasVersions && rules.may(apiPath(target, "data"), "patch");
    return { base, isPatch, data: removesOthers ? given : { ...dataIn(base), ...given } };
  }, setEdit);
  const leaveTo = ({ path }: Entry): void => {
    setText(undefined);
    goTo(hrefOf(path));
  };
  return (
    <Page title="Import a .env file" crumbs={placesTo(entry)}>
      <Form
        className="card stack padded"
        onSubmit={() => data && (layout === "many" ? setBatchOpen(true) : prepare.mutate(data))}
      >
        <FileText label="Lines of the file" text={text} onChange={(next) => setText(next || undefined)} />
        <Failure error={error} />
        {data && <p role="status">Found {counted(Object.keys(data).length, "variable")}.</p>}
        <Notes tone="warn" lines={warnings} />
        {isFolder && !isCubbyhole(entry.mount) && (
          <div>
            <Segments
              label="Save as"
              value={layout}
              options={{ one: "One secret", many: "A secret per variable" }}
              onChange={setLayout}
            />
          </div>
        )}
        {layout === "many" && (
          <p className="muted">
            Each variable becomes a secret in {entry.path}, with the key <code>value</code>. Choose this only if your
            programs expect it: one secret keeps the versions of an environment together.
          </p>
        )}
        {layout === "one" && isFolder && (
          <TextField
            label="Name"
            hint={`A new or existing secret below ${entry.path}. Each variable becomes a key. Keep one secret for each environment.`}
            required
            {...NAME_RULE}
            value={name}
            onChange={setName}
          />
        )}
        {layout === "one" && (
          <Checkbox label="Remove the keys that the file lacks" checked={removesOthers} onChange={setRemovesOthers} />
        )}
        <Failure error={prepare.error} />
        <div className="row end">
          <Button onClick={() => leaveTo(entry)}>Discard</Button>
          <SubmitButton busy={prepare.isPending} disabled={data === undefined}>
            Review changes
          </SubmitButton>
        </div>
      </Form>
      {edit && (
        <Review
          {...edit}
          entry={target}
          onRebase={(base, merged) => setEdit({ ...edit, base, data: merged })}
          onSaved={() => leaveTo(target)}
          onClose={() => setEdit(undefined)}
        />
      )}
      {isBatchOpen && data && (
        <KeysReview
          place={entry}
          wanted={Object.entries(data).map(([key, value]) => ({
            entry: entryAt(entry.mount, entry.name + key),
            set: { value },
          }))}
          onSaved={(saved, problems) => {
            report(entry, saved, problems);
            leaveTo(entry);
          }}
          onClose={() => setBatchOpen(false)}
        />
      )}
    </Page>
  );
}

/** Like `kv put PATH @FILE`, this also takes a JSON object. */
function parsed(text: string): Parsed {
  if (text.trim() === "") return {};
  const preamble = preambleOf(text);
  if (preamble !== undefined) return { error: new Error(preamble) };
  try {
    const file = looksLikeEnvFile(text) ? parseEnvFile(text, "The file") : undefined;
    const data = file ? Object.fromEntries(file.members) : dataOfJson(text);
    if (Object.keys(data).length === 0) return { error: new Error("The file has no variables.") };
    return { data, warnings: [...(file?.warnings ?? []), ...variableWarnings(data)] };
  } catch (error) {
    return { error: error as Error };
  }
}
