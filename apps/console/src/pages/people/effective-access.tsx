/** What an entity can do, through its own policies, its groups, its logins and its live tokens. */
import type { Holder } from "@strongroom/workflows/responses";
import { ShieldOff } from "lucide-react";
import { type ReactNode, useState } from "react";
import { Command } from "../../components/copy.tsx";
import { optionsOf, Select } from "../../components/form.tsx";
import { Card } from "../../components/layout.tsx";
import { SearchTable } from "../../components/search-table.tsx";
import { useSecretName } from "../../components/secret-name.tsx";
import { Empty, Loaded, Warnings } from "../../components/states.tsx";
import { nothingFound, useHolders } from "../access/holders.ts";
import { GrantingRules, partsOf } from "../access/who-can.tsx";

const OPERATIONS = optionsOf(["read", "list", "create", "update", "patch", "delete"]);

const ALWAYS = "every login";

interface Reach extends Pick<Holder, "namespace" | "rules" | "conditions"> {
  readonly path: string;
  readonly except: readonly string[];
  readonly through: Set<string>;
}

export function EffectiveAccess({ id }: { readonly id: string }): ReactNode {
  const [operation, setOperation] = useState("read");
  const secretName = useSecretName();
  const query = useHolders({ path: "*", operation, client: id });
  return (
    <>
      <Warnings warnings={query.data?.warnings} />
      <Card
        flush
        title="Effective access"
        actions={
          <div>
            <Select<string> aria-label="Operation" value={operation} options={OPERATIONS} onChange={setOperation} />
          </div>
        }
      >
        <Loaded query={query}>
          {({ data: { holders, verdict } }) => (
            <SearchTable
              label="Paths"
              rows={reachesOf(holders)}
              empty={holders.length === 0 && <Empty icon={ShieldOff} title={nothingFound(verdict)} />}
              textOf={({ path, rules }) =>
                [path, secretName(path), ...rules.flatMap(({ policy, from }) => [policy, from])].join(" ")
              }
              columns={{
                Path: ({ path, except }) => partsOf({ reaches: [path], except }, secretName),
                "Granted by": (reach) => (
                  <GrantingRules {...reach} rules={reach.rules.map((rule) => ({ ...rule, path: "" }))} />
                ),
                Through: ({ through }) => (
                  <span className="muted">{through.has(ALWAYS) ? ALWAYS : [...through].join(", ")}</span>
                ),
              }}
            />
          )}
        </Loaded>
      </Card>
      <Command words={["policy", "who-can", `-client=${id}`, operation, "*"]} />
    </>
  );
}

/** Lists each path once for all holders that reach it in the same way. The paths of the default policy come last. */
function reachesOf(holders: readonly Holder[]): Reach[] {
  const reaches = new Map<string, Reach>();
  for (const holder of holders) {
    const { namespace, conditions } = holder;
    for (const path of holder.reaches ?? []) {
      const [start = ""] = path.split(/[+*]/);
      const except = start === path ? [] : (holder.except ?? []).filter((each) => mayOverlap(each, start));
      const own = holder.rules.filter((rule) => namespace + rule.path === path);
      const templated = holder.rules.filter((rule) => !holder.reaches?.includes(namespace + rule.path));
      const rules = own.length > 0 ? own : templated;
      const key = JSON.stringify([path, except, rules, conditions]);
      const reach = reaches.get(key) ?? { path, except, rules, namespace, conditions, through: new Set() };
      reaches.set(key, reach);
      reach.through.add(wayOf(holder));
    }
  }
  const orderOf = ({ path, rules }: Reach): string =>
    `${Number(rules.some(({ policy }) => policy === "default"))}${path}`;
  return [...reaches.values()].sort((a, b) => (orderOf(a) < orderOf(b) ? -1 : 1));
}

function mayOverlap(pattern: string, start: string): boolean {
  const [own = ""] = pattern.split(/[+*]/);
  return own.startsWith(start) || start.startsWith(own);
}

function wayOf({ kind, name }: Holder): string {
  if (kind === "entity") return ALWAYS;
  if (kind === "token" || kind === "batch") return "live tokens";
  return kind === "role" ? name : `${kind} ${name}`;
}
