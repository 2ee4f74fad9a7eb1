import { FileText, Plus } from "lucide-react";
import { type ReactNode, useState } from "react";
import { goTo } from "../../api/location.ts";
import { useList, useMay } from "../../api/queries.ts";
import { Button } from "../../components/button.tsx";
import { Command } from "../../components/copy.tsx";
import { Form, VERBATIM } from "../../components/form.tsx";
import { Card } from "../../components/layout.tsx";
import { matching, NameList } from "../../components/name-list.tsx";
import { Empty, Loaded } from "../../components/states.tsx";
import { policyHref } from "./policy-link.tsx";

export function Policies(): ReactNode {
  const [typed, setTyped] = useState("");
  const listing = useList("sys/policies/acl");
  const mayWrite = useMay(["sys/policies/acl/new"])("sys/policies/acl/new", "update");
  const name = typed.trim().toLowerCase();
  const isNew = mayWrite && listing.data?.keys.includes(name) !== true;
  return (
    <>
      <Card flush>
        <Form className="row padded" onSubmit={() => goTo(policyHref(name))}>
          <input
            {...VERBATIM}
            required
            className="grow"
            aria-label="Policy name"
            placeholder={mayWrite ? "Filter, or name a new policy" : "Filter, or name a policy"}
            value={typed}
            onChange={({ target }) => setTyped(target.value)}
          />
          <Button type="submit" {...(isNew && { look: "primary", icon: Plus })}>
            {isNew ? "Create policy" : "Open"}
          </Button>
        </Form>
        <Loaded query={listing}>
          {({ keys }) => {
            const names = matching(keys, typed).filter((each) => each !== "root");
            if (names.length === 0) return <Empty icon={FileText} title="No policy has this name" />;
            return <NameList label="Policies" names={names} hrefOf={policyHref} iconOf={() => FileText} />;
          }}
        </Loaded>
      </Card>
      <Command words={["policy", "list"]} />
    </>
  );
}
