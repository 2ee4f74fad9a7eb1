import { Columns3, FileKey, Folder as FolderIcon, History, Plus, SearchX } from "lucide-react";
import { type ReactNode, useState } from "react";
import { useRules } from "../../api/rules.ts";
import { LinkButton } from "../../components/button.tsx";
import { Command } from "../../components/copy.tsx";
import { FilterInput } from "../../components/filter-input.tsx";
import { Checkbox } from "../../components/form.tsx";
import { Visible } from "../../components/invisible.tsx";
import { Badge, Card, Page } from "../../components/layout.tsx";
import { NameList } from "../../components/name-list.tsx";
import { countOf, ShowMore } from "../../components/paging.tsx";
import { Empty, Loaded } from "../../components/states.tsx";
import { headingOf } from "./crumbs.ts";
import { DeleteFolderButton } from "./delete-folder.tsx";
import { ImportLink } from "./import-link.tsx";
import { useNamePages } from "./names.ts";
import { OpenPath } from "./open-path.tsx";
import { Report } from "./report.tsx";
import { ShareButton } from "./sharing/button.tsx";
import { apiPath, commandFor, type Entry, hrefOf, isCubbyhole, useMayOn } from "./store.ts";
import { TransferButton } from "./transfer-dialog.tsx";
import { Tree } from "./tree.tsx";

export function Folder({ entry }: { readonly entry: Entry }): ReactNode {
  const { may, mayBelow, pathsBelow } = useRules();
  const [data, metadata] = [apiPath(entry, "data"), apiPath(entry, "metadata")];
  // The server refuses the log of a folder that the token only passes through.
  const hasHistory = may(metadata, "list", "read") && mayBelow(metadata, "read");
  const actions = (
    <div className="row">
      {!isCubbyhole(entry.mount) && mayBelow(data, "read") && (
        <LinkButton href={`${hrefOf(entry.path)}?view=compare`} icon={Columns3} text="Compare" />
      )}
      {!isCubbyhole(entry.mount) && hasHistory && (
        <LinkButton href={`${hrefOf(entry.path)}?view=history`} icon={History} text="History" />
      )}
      <ShareButton entry={entry} />
      <TransferButton source={entry} />
      <DeleteFolderButton entry={entry} />
      {pathsBelow(data, "create").includes("") && (
        <>
          <ImportLink entry={entry} />
          <LinkButton look="primary" href={`${hrefOf(entry.path)}?view=new`} icon={Plus} text="Create secret" />
        </>
      )}
    </div>
  );
  return (
    <Page {...headingOf(entry)} actions={actions}>
      <Report entry={entry} />
      <div className="browser">
        <Tree key={entry.mount.path} current={entry} />
        <Contents key={entry.path} entry={entry} />
      </div>
    </Page>
  );
}

function Contents({ entry }: { readonly entry: Entry }): ReactNode {
  const [isDeep, setDeep] = useState(false);
  const may = useMayOn(entry);
  const { pathsBelow } = useRules();
  const pages = useNamePages(entry, { isDeep });
  const { query, filter } = pages;
  const shown = query.data?.items ?? [];
  const isEmpty = query.data?.items.length === 0 && filter.trim() === "" && !query.isPlaceholderData;
  const isListed = query.data?.isListed ?? true;
  const hasWildcard = pathsBelow(apiPath(entry, "data")).includes("");
  const list = [...commandFor(entry, "list"), entry.path];
  const scan = may("metadata", "scan") ? ["scan", apiPath(entry, "metadata")] : [];
  const open = !isListed && hasWildcard && <OpenPath below={entry.path} />;
  const whyUnlisted = (
    <p className="muted">
      Your token may not list {isDeep ? "all subfolders" : "this folder"}. That needs <code>list</code> on{" "}
      <code>{apiPath(entry, "metadata") + (isDeep ? "*" : "")}</code>.{" "}
      {!isEmpty && "The page shows the names in your policies."}
    </p>
  );
  if (!isListed && !isDeep && isEmpty) {
    return (
      <Card>
        {whyUnlisted}
        {open}
      </Card>
    );
  }
  return (
    <div className="stack">
      <Card flush>
        <search className="row padded">
          <FilterInput label="Filter by name" value={filter} onChange={pages.setFilter} />
          <Checkbox label="Search subfolders" checked={isDeep} onChange={setDeep} />
          <span className="badge neutral" role="status">
            {query.data && countOf(query.data, shown.length === 1 ? "entry" : "entries")}
          </span>
        </search>
        <Loaded query={query}>
          {() => {
            if (isEmpty && !isListed) return <Empty title="Nothing here is shared with you" />;
            if (isEmpty) return <Empty title="This folder is empty">It appears in lists once it has a secret.</Empty>;
            if (shown.length === 0) return <Empty icon={SearchX} title="No name matches the filter" />;
            const iconOf = (name: string) => (name.endsWith("/") ? FolderIcon : FileKey);
            return (
              <NameList
                label="Secrets"
                names={shown}
                hrefOf={(name) => hrefOf(entry.path + name)}
                iconOf={iconOf}
                contentOf={(name) => (
                  <>
                    <span className="clipped">
                      <Visible text={name} />
                    </span>
                    {query.data?.deleted?.has(name) && <Badge tone="warn">deleted</Badge>}
                  </>
                )}
              />
            );
          }}
        </Loaded>
        <ShowMore pages={pages} found={query.data} />
      </Card>
      {isListed ? <Command words={isDeep ? scan : list} /> : whyUnlisted}
      {open && <Card>{open}</Card>}
    </div>
  );
}
