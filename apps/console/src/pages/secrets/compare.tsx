/** Folders side by side. The compared paths are the parameters `with` of the address, so a comparison can be shared. */

import { readPath } from "@strongroom/runtime/typed-path";
import { byStage } from "@strongroom/workflows/promote";
import { Columns3, Plus, RefreshCw, X } from "lucide-react";
import { type ReactNode, useId, useState } from "react";
import { useSearch } from "wouter";
import { goTo } from "../../api/location.ts";
import { mountOf, useMounts } from "../../api/node.ts";
import { useLoad } from "../../api/queries.ts";
import { useRules } from "../../api/rules.ts";
import { Button } from "../../components/button.tsx";
import { Form, Suggestions, TextField } from "../../components/form.tsx";
import { Card, Page } from "../../components/layout.tsx";
import { Empty, Failure, Loaded, Loading, Notice } from "../../components/states.tsx";
import { Moment } from "../../components/time.tsx";
import { placesTo } from "./crumbs.ts";
import { useNames } from "./names.ts";
import { Promotion } from "./promotion.tsx";
import { readComparison } from "./read-comparison.ts";
import { type Entry, entryAt, folderOf, hrefOf, isCubbyhole } from "./store.ts";

/** With more candidates than this, the user chooses before anything is read. */
const MAX_DEFAULT_COLUMNS = 5;
const MAX_COLUMNS = 12;

export function Compare({ folder }: { readonly folder: Entry }): ReactNode {
  useSearch();
  const given = new URLSearchParams(location.search).getAll("with");
  const isChosen = given.length > 0;
  const stores = (useMounts().data?.stores ?? []).filter((mount) => !isCubbyhole(mount));
  const parent = folderOf(folder);
  const [inside, beside] = [useNames(folder, { onlyFolders: true }), useNames(parent, { onlyFolders: true })];
  const pathsOf = ({ path }: Entry, names: readonly string[] = []): string[] => names.map((name) => path + name);
  const inStages = (paths: readonly string[]): string[] => paths.toSorted(byStage);
  const children = pathsOf(folder, inside.data?.items);
  const firstNames = pathsOf(folder, useNames(folder).data?.items);
  const siblings = inStages(pathsOf(parent, beside.data?.items));
  const usual = [inStages(children), siblings].find(({ length }) => length > 1 && length <= MAX_DEFAULT_COLUMNS);
  const paths = isChosen ? given.filter(Boolean) : (usual ?? [folder.path]);
  const columns = [...new Set(paths)].slice(0, MAX_COLUMNS).flatMap((path) => {
    const mount = mountOf(stores, path);
    return mount === undefined ? [] : entryAt(mount, path.slice(mount.path.length));
  });
  const choose = (chosen: readonly string[]): void => {
    // Without the parameter, the usual folders would come back.
    const values = chosen.length === 0 ? [""] : chosen;
    const query = new URLSearchParams([["view", "compare"], ...values.map((path) => ["with", path])]);
    goTo(`${hrefOf(folder.path)}?${query}`, { replace: true });
  };
  const others = new Set([...siblings, ...stores.map(({ path }) => path), ...children, ...firstNames]);
  const [error, setError] = useState<Error>();
  const add = (text: string): void => {
    const { path: given, kind } = readPath(text);
    if (kind === "pattern") {
      setError(new Error(`Give one folder or secret: ${given} is a pattern.`));
      return;
    }
    const typed = given.replace(/\*$/, "");
    // A folder may be typed without its last slash.
    const wantsFolder = columns.length === 0 ? others.has(`${typed}/`) : columns[0]?.path.endsWith("/");
    const path = wantsFolder && !typed.endsWith("/") ? `${typed}/` : typed;
    const isKnown = mountOf(stores, path) !== undefined;
    setError(isKnown ? undefined : new Error(`Your token can use no key-value engine at ${path}.`));
    if (isKnown) choose([...paths, path]);
  };
  if (!isChosen && (inside.isPending || beside.isPending)) return <Loading />;
  return (
    <Page
      title="Compare"
      lead="See which keys are missing or differ, and choose those to promote. No value is shown."
      crumbs={placesTo(folder)}
    >
      <Card>
        <ul className="row chips" aria-label="Compared paths">
          {columns.map(({ path }) => (
            <li key={path} className="beside">
              {path}
              <Button
                look="quiet"
                icon={X}
                label={`Remove ${path}`}
                onClick={() => choose(paths.filter((each) => each !== path))}
              />
            </li>
          ))}
        </ul>
        {columns.length < MAX_COLUMNS && (
          <AddPath suggestions={[...others].filter((path) => !paths.includes(path))} onAdd={add} />
        )}
        <Failure error={error ?? inside.error} />
      </Card>
      {columns.length < 2 ? (
        <Empty icon={Columns3} title="Choose two or more folders">
          They may be in different engines. Single secrets can be compared too.
        </Empty>
      ) : (
        <Result key={paths.join()} columns={columns} />
      )}
    </Page>
  );
}

function AddPath({ suggestions, onAdd }: { suggestions: readonly string[]; onAdd: (path: string) => void }): ReactNode {
  const [typed, setTyped] = useState("");
  const list = useId();
  const submit = (): void => {
    onAdd(typed);
    setTyped("");
  };
  return (
    <Form className="row bottom" onSubmit={submit}>
      <TextField grow required label="Another folder or secret" list={list} value={typed} onChange={setTyped} />
      <Suggestions id={list} texts={suggestions} />
      <Button type="submit" icon={Plus}>
        Add
      </Button>
    </Form>
  );
}

function Result({ columns }: { readonly columns: readonly Entry[] }): ReactNode {
  const rules = useRules();
  const query = useLoad(["folders", columns.map(({ path }) => path)], () => readComparison(columns, rules));
  return (
    <Loaded query={query}>
      {(comparison) => (
        <>
          {comparison.unlisted.length > 0 && (
            <Notice tone="warn">
              Your token may not list all of {comparison.unlisted.join(", ")}, so there may be more secrets.
            </Notice>
          )}
          <Promotion columns={columns} comparison={comparison} />
          <div className="row">
            <p className="muted small grow">
              Equal letters in a row stand for equal values. Read on <Moment time={comparison.time} />.
            </p>
            <Button icon={RefreshCw} busy={query.isFetching} onClick={() => void query.refetch()}>
              Read again
            </Button>
          </div>
        </>
      )}
    </Loaded>
  );
}
