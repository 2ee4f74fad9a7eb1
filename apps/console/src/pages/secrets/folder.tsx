import { FileKey, Folder as FolderIcon, Plus, SearchX } from "lucide-react";
import { type ReactNode, useDeferredValue, useState } from "react";
import { Link } from "wouter";
import { useList, useMay } from "../../api/queries.ts";
import { hasStatus } from "../../api/request.ts";
import { Command } from "../../components/copy.tsx";
import { Checkbox, VERBATIM } from "../../components/form.tsx";
import { Card, Page } from "../../components/layout.tsx";
import { matching, NameList } from "../../components/name-list.tsx";
import { Empty, Loaded } from "../../components/states.tsx";
import { headingOf } from "./crumbs.ts";
import { OpenPath } from "./open-path.tsx";
import { apiPath, commandFor, type Entry, hrefOf } from "./store.ts";
import { Tree } from "./tree.tsx";

export function Folder({ entry }: { readonly entry: Entry }): ReactNode {
  const may = useMay([`${apiPath(entry, "data")}new`]);
  const create = may(`${apiPath(entry, "data")}new`, "create") && (
    <Link className="button primary" href={`${hrefOf(entry.path)}?view=new`}>
      <Plus />
      Create secret
    </Link>
  );
  return (
    <Page {...headingOf(entry)} actions={create}>
      <div className="browser">
        <Tree key={entry.mount.path} current={entry} />
        <Contents key={entry.path} entry={entry} />
      </div>
    </Page>
  );
}

function Contents({ entry }: { readonly entry: Entry }): ReactNode {
  const [filter, setFilter] = useState("");
  const [isDeep, setDeep] = useState(false);
  const words = useDeferredValue(filter);
  const listed = apiPath(entry, "metadata");
  const may = useMay([listed]);
  const listing = useList(listed, { operation: isDeep ? "scan" : "list" });
  const names = matching(listing.data?.keys ?? [], words);
  const isRefused = hasStatus(listing.error, 403);
  return (
    <div className="stack">
      {isRefused && (
        <Card>
          <p>Your token may not list this folder. It may still open a secret whose name you know.</p>
          <OpenPath below={entry.path} />
        </Card>
      )}
      <Card flush>
        <search className="row padded" hidden={isRefused && !isDeep}>
          <input
            {...VERBATIM}
            className="grow"
            type="search"
            aria-label="Filter by name"
            placeholder="Filter by name"
            value={filter}
            onChange={({ target }) => setFilter(target.value)}
          />
          {may(listed, "scan") && <Checkbox label="Search subfolders" checked={isDeep} onChange={setDeep} />}
          <span className="badge neutral" role="status">
            {names.length.toLocaleString("en")} {names.length === 1 ? "entry" : "entries"}
          </span>
        </search>
        <Loaded query={listing}>
          {({ keys }) => {
            if (keys.length === 0)
              return <Empty title="This folder is empty">A folder exists while it holds a secret.</Empty>;
            if (names.length === 0) return <Empty icon={SearchX} title="No name matches the filter" />;
            const iconOf = (name: string) => (name.endsWith("/") ? FolderIcon : FileKey);
            return (
              <NameList label="Secrets" names={names} hrefOf={(name) => hrefOf(entry.path + name)} iconOf={iconOf} />
            );
          }}
        </Loaded>
      </Card>
      <Command words={isDeep ? ["scan", listed] : [...commandFor(entry, "list"), entry.path]} />
    </div>
  );
}
