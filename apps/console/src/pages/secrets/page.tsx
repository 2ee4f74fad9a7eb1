/** The key-value engines. A page's path is that of the `kv` commands, and a folder's ends in a slash. */
import { Archive, KeyRound } from "lucide-react";
import type { ReactNode } from "react";
import { useParameter } from "../../api/location.ts";
import { type Mount, mountOf, useMounts } from "../../api/node.ts";
import { useRules } from "../../api/rules.ts";
import { Card, Page, Tile } from "../../components/layout.tsx";
import { lazy } from "../../components/lazy.tsx";
import { Empty, Loaded, Loading, Notice } from "../../components/states.tsx";
import { useSession } from "../../session/store.ts";
import type { SectionProps } from "../section-props.ts";
import { Folder } from "./folder.tsx";
import { Live } from "./live.tsx";
import { OpenPath } from "./open-path.tsx";
import { apiPath, type Entry, entryAt, hrefOf, isCubbyhole } from "./store.ts";
import "./secrets.css";

// A folder opens faster without the code of the other pages.
const Compare = lazy(async () => ({ default: (await import("./compare.tsx")).Compare }), <Loading />);
const History = lazy(async () => ({ default: (await import("./history.tsx")).History }), <Loading />);
const Import = lazy(async () => ({ default: (await import("./import.tsx")).Import }), <Loading />);
const NewSecret = lazy(async () => ({ default: (await import("./new-secret.tsx")).NewSecret }), <Loading />);
const Secret = lazy(async () => ({ default: (await import("./secret.tsx")).Secret }), <Loading />);

export default function SecretsPage({ path }: SectionProps): ReactNode {
  const mounts = useMounts();
  const isOwned = useSession()?.isOwned === true;
  const { isKnown, may, mayBelow } = useRules();
  if (!isKnown) return <Loading />;
  return (
    <Loaded query={mounts}>
      {({ stores }) => {
        const mount = mountOf(stores, path);
        if (mount === undefined) return <Stores stores={stores} missing={path} />;
        const entry = entryAt(mount, path.slice(mount.path.length));
        return (
          <>
            {!isCubbyhole(mount) && (
              <Live
                key={entry.path}
                path={entry.path}
                hasValues={(entry.path.endsWith("/") ? mayBelow : may)(apiPath(entry, "data"), "read")}
              />
            )}
            {isOwned && isCubbyhole(mount) && (
              <Notice tone="warn">The cubbyhole is lost when this login ends, also after 15 idle minutes.</Notice>
            )}
            <EntryPage entry={entry} />
          </>
        );
      }}
    </Loaded>
  );
}

function EntryPage({ entry }: { readonly entry: Entry }): ReactNode {
  const view = useParameter("view");
  const isFolder = entry.path.endsWith("/");
  if (view === "import") return <Import key={entry.path} entry={entry} />;
  if (!isFolder) return <Secret key={entry.path} entry={entry} />;
  if (view === "history") return <History key={entry.path} folder={entry} />;
  if (view === "compare") return <Compare key={entry.path} folder={entry} />;
  return view === "new" ? <NewSecret key={entry.path} folder={entry} /> : <Folder entry={entry} />;
}

function Stores({ stores, missing }: { readonly stores: readonly Mount[]; readonly missing: string }): ReactNode {
  return (
    <Page title="Secrets" lead="Choose where to look. Each of these holds folders of secrets.">
      {(missing !== "" || stores.length === 0) && (
        <Card>
          <Empty title={missing === "" ? "No key-value engine" : `No key-value engine at ${missing}`}>
            It does not exist, or nothing in it is shared with you. Ask an administrator.
          </Empty>
        </Card>
      )}
      <div className="tiles">
        {stores.map((mount) => (
          <Tile
            key={mount.path}
            href={hrefOf(mount.path)}
            icon={isCubbyhole(mount) ? Archive : KeyRound}
            text={mount.path}
            detail={mount.description || (mount.options?.version === "2" ? "Key-value, with versions" : "Key-value")}
          />
        ))}
      </div>
      <Card>
        <OpenPath below="" />
      </Card>
    </Page>
  );
}
