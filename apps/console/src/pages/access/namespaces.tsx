import { Layers, Plus } from "lucide-react";
import { type ReactNode, useState } from "react";
import { Link } from "wouter";
import { useNamespace } from "../../api/location.ts";
import { type Asked, type Found, findEntries, usePages } from "../../api/pages.ts";
import { queryString } from "../../api/paths.ts";
import { write } from "../../api/request.ts";
import { useRules } from "../../api/rules.ts";
import { Command } from "../../components/copy.tsx";
import { ActionButton, DeleteButton } from "../../components/dialog.tsx";
import { TextField } from "../../components/form.tsx";
import { Badge, Card } from "../../components/layout.tsx";
import { ListSearch, ShowMore } from "../../components/paging.tsx";
import { Empty, Loaded } from "../../components/states.tsx";
import { Table } from "../../components/table.tsx";

interface Facts {
  readonly id?: string;
  readonly locked?: boolean;
  readonly tainted?: boolean;
}

const PATH = "sys/namespaces/";

export function Namespaces(): ReactNode {
  const here = useNamespace();
  const { may } = useRules();
  const pages = usePages(["namespaces"], findNamespaces);
  const [name, setName] = useState("");
  const create = may(`${PATH}new`, "create", "update") && (
    <ActionButton
      look="primary"
      icon={Plus}
      verb="Create"
      title="Create a namespace"
      command={name === "" ? [] : ["namespace", "create", name]}
      run={() => write(PATH + name)}
      onDone={() => setName("")}
    >
      <TextField
        required
        label="Name"
        hint="It has its own engines, logins and policies."
        value={name}
        onChange={setName}
      />
    </ActionButton>
  );
  const deletion = (child: string): ReactNode => (
    <DeleteButton
      path={PATH + child}
      look="quiet"
      title={`Delete the namespace ${child}?`}
      typed={child}
      command={["namespace", "delete", child]}
    >
      <p>Its secrets, keys and policies can no longer be used, and all its tokens and leases are revoked.</p>
      <p>What the roles of its Google Cloud and Azure engines own stays in the cloud. Delete those roles first.</p>
    </DeleteButton>
  );
  return (
    <>
      <Card flush title={`Namespaces in ${here || "root"}`} actions={create}>
        <ListSearch label="Namespaces" pages={pages} found={pages.query.data} />
        <Loaded query={pages.query}>
          {({ items }) => (
            <Table
              label="Namespaces"
              rows={items}
              rowsAtOnce={Number.POSITIVE_INFINITY}
              empty={<Empty icon={Layers} title={pages.filter === "" ? "There are none yet" : "No name matches"} />}
              keyOf={({ child }) => child}
              columns={{
                Name: ({ child }) => (
                  <Link href={`/${queryString({ namespace: here ? `${here}/${child}` : child })}`}>{child}</Link>
                ),
                ID: ({ id }) => <code className="muted">{id}</code>,
                State: ({ locked, tainted }) =>
                  tainted || locked ? (
                    <Badge tone="warn">{tainted ? "being deleted" : "locked"}</Badge>
                  ) : (
                    <Badge tone="good">active</Badge>
                  ),
                Actions: ({ child }) => may(`${PATH}new`, "delete") && deletion(child),
              }}
            />
          )}
        </Loaded>
        <ShowMore pages={pages} found={pages.query.data} />
      </Card>
      <Command words={["namespace", "list"]} />
    </>
  );
}

function findNamespaces(asked: Asked, signal: AbortSignal): Promise<Found<Facts & { readonly child: string }>> {
  const itemOf = (key: string, facts: Facts | undefined) => ({ ...facts, child: key.replace(/\/$/, "") });
  return findEntries("sys/namespaces", asked, { itemOf, signal });
}
