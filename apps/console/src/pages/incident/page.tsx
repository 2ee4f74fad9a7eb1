/** An incident: from a secret to its readers and holders, to their offboarding, and to a new value. */
import { Siren } from "lucide-react";
import type { ReactNode } from "react";
import { Link } from "wouter";
import { useParameter } from "../../api/location.ts";
import { mountOf, useMounts } from "../../api/node.ts";
import { useRules } from "../../api/rules.ts";
import { Page } from "../../components/layout.tsx";
import { Empty, Loading, Notice } from "../../components/states.tsx";
import { mayReview } from "../access/holders.ts";
import { Holders } from "../access/who-can.tsx";
import { entryAt, hrefOf } from "../secrets/store.ts";
import type { SectionProps } from "../section-props.ts";
import { incidentHref } from "./links.tsx";
import { Offboarding } from "./offboarding.tsx";
import { Readers } from "./readers.tsx";
import { Replacement } from "./replacement.tsx";

export default function IncidentPage({ path: given }: SectionProps): ReactNode {
  const rules = useRules();
  const client = useParameter("offboard");
  const { data: mounts, isPending } = useMounts();
  if (!rules.isKnown || isPending) return <Loading />;
  if (given === "") {
    return (
      <Empty icon={Siren} title="Which secret has leaked?" action={<Link href="/secrets">Open the secrets</Link>}>
        The page of a secret leads here.
      </Empty>
    );
  }
  const store = mountOf(mounts?.stores ?? [], given);
  const prefix = store && store.path + (store.options?.version === "2" ? "data/" : "");
  const path = store && prefix && !given.startsWith(prefix) ? prefix + given.slice(store.path.length) : given;
  const isOne = prefix !== undefined && path.startsWith(prefix) && !/[/*]$/.test(path);
  const secret = store && isOne ? entryAt(store, path.slice(prefix.length)) : undefined;
  const name = secret?.path ?? path;
  const title = `Incident: ${name}`;
  const crumbs = secret && rules.may(path, "read") ? [{ text: name, href: hrefOf(name) }] : [];
  if (client !== "")
    return <Offboarding key={client} client={client} crumbs={[{ text: title, href: incidentHref(path) }]} />;
  return (
    <Page
      title={title}
      crumbs={crumbs}
      lead="See who has read or written the secret, and who can still read it. End the access that you do not trust, and then replace the value."
    >
      <Readers path={path} />
      {mayReview(rules) ? (
        <Holders title="Who can still read it" path={path} operation="read" />
      ) : (
        <Notice tone="warn">
          To see who can still read it, your token needs update and sudo on sys/policies/who-can.
        </Notice>
      )}
      <Replacement key={path} path={path} mount={mountOf(mounts?.engines ?? [], path)} secret={secret} />
    </Page>
  );
}
