import { Layers, Plus } from "lucide-react";
import { type ReactNode, useState } from "react";
import { Link } from "wouter";
import { useNamespace } from "../../api/location.ts";
import { queryString } from "../../api/paths.ts";
import { useList } from "../../api/queries.ts";
import { write } from "../../api/request.ts";
import { useRules } from "../../api/rules.ts";
import { Command } from "../../components/copy.tsx";
import { ActionButton, DeleteButton } from "../../components/dialog.tsx";
import { TextField } from "../../components/form.tsx";
import { Badge, Card } from "../../components/layout.tsx";
import { Empty, Loaded } from "../../components/states.tsx";
import { Table } from "../../components/table.tsx";

const PATH = "sys/namespaces/";

export function Namespaces(): ReactNode {
  const here = useNamespace();
  const { may } = useRules();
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
      <p>
        All its secrets, keys and policies are erased, and all its tokens and leases are revoked. This cannot be undone.
      </p>
      <p>What the roles of its Google Cloud and Azure engines own stays in the cloud. Delete those roles first.</p>
    </DeleteButton>
  );
  return (
    <>
      <Card flush title={`Namespaces in ${here || "root"}`} actions={create}>
        <Loaded query={useList<{ id: string; locked?: boolean; tainted?: boolean }>("sys/namespaces")}>
          {({ keys, key_info: facts }) => (
            <Table
              label="Namespaces"
              rows={keys.map((key) => ({ ...facts?.[key], child: key.replace(/\/$/, "") }))}
              empty={<Empty icon={Layers} title="There are none yet" />}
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
      </Card>
      <Command words={["namespace", "list"]} />
    </>
  );
}
