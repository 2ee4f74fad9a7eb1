/** The list of engines or of auth methods, and the actions that enable and disable one. */
import { CATALOGUE } from "@strongroom/catalogue";
import {
  Blocks,
  Cloud,
  Database,
  FileBadge,
  LockKeyhole,
  type LucideIcon,
  Plus,
  SquareTerminal,
  Timer,
  Trash2,
  UserRound,
} from "lucide-react";
import { type ReactNode, useState } from "react";
import { goTo } from "../../api/location.ts";
import type { Mount } from "../../api/node.ts";
import { encodePath } from "../../api/paths.ts";
import { write } from "../../api/request.ts";
import { useRules } from "../../api/rules.ts";
import { LinkButton } from "../../components/button.tsx";
import { ActionButton, DeleteButton } from "../../components/dialog.tsx";
import { SelectField, TextField } from "../../components/form.tsx";
import { Card, Page, Tile } from "../../components/layout.tsx";
import { Empty } from "../../components/states.tsx";
import { leasesHref, mayListLeases } from "./leases.tsx";
import { useRegisteredPlugins } from "./registered-plugins.ts";

/** What differs between engines and auth methods. */
export interface MountKind {
  readonly title: string;
  readonly lead: string;
  readonly page: string;
  /** The start of the mounts' API paths. */
  readonly prefix: string;
  readonly table: string;
  /** The capability on the table that changes it. */
  readonly capability: string;
  readonly command: string;
  /** The type of such plugins in the catalog. */
  readonly category: "auth" | "secret";
  readonly types: Readonly<Record<string, string>>;
  readonly loss: string;
}

export const ENGINES: MountKind = {
  title: "Engines",
  lead: "Engines make credentials on request, issue certificates and encrypt.",
  page: "/engines",
  prefix: "",
  table: "sys/mounts/",
  capability: "update",
  command: "secrets",
  category: "secret",
  types: titlesOf("secret"),
  loss: "Its data and keys can no longer be used, and all its leases are revoked.",
};

export const LOGINS: MountKind = {
  title: "Logins",
  lead: "Auth methods give tokens to people and applications.",
  page: "/logins",
  prefix: "auth/",
  table: "sys/auth/",
  capability: "sudo",
  command: "auth",
  category: "auth",
  types: titlesOf("auth"),
  loss: "Its users can no longer log in, and all tokens that it issued are revoked.",
};

/** Returns the titles of the types that can be enabled. An alias stands for a type with options. */
function titlesOf(category: "auth" | "secret"): MountKind["types"] {
  const offered = CATALOGUE.filter((entry) => entry.category === category).flatMap(
    ({ type, title, aliases, options }) => (title === undefined ? [] : [[(options && aliases?.[0]) ?? type, title]]),
  );
  return Object.fromEntries(offered);
}

const ICONS: Readonly<Record<string, LucideIcon>> = {
  aws: Cloud,
  cert: FileBadge,
  database: Database,
  pki: FileBadge,
  ssh: SquareTerminal,
  totp: Timer,
  transit: LockKeyhole,
  userpass: UserRound,
};

export function MountList({
  kind,
  mounts,
}: {
  readonly kind: MountKind;
  readonly mounts: readonly Mount[];
}): ReactNode {
  const rules = useRules();
  const mayEnable = ["update", kind.capability].every((each) => rules.maySome(`${kind.table}{path}`, each));
  // A public auth method is listed for every token.
  const usable = mounts.filter(({ path }) => rules.mayBelow(path));
  const actions = (
    <>
      {kind === ENGINES && mayListLeases(rules, "") && <LinkButton href={leasesHref("")} icon={Timer} text="Leases" />}
      {mayEnable && <EnableMount kind={kind} />}
    </>
  );
  return (
    <Page title={kind.title} lead={kind.lead} actions={actions}>
      {rules.isKnown && usable.length === 0 && (
        <Card>
          <Empty icon={Blocks} title="None is enabled that your token can use" />
        </Card>
      )}
      <div className="tiles">
        {usable.map(({ path, type, description }) => {
          const name = path.slice(kind.prefix.length);
          const detail = description || (kind.types[type] ?? type);
          return (
            <Tile
              key={path}
              href={`${kind.page}/${encodePath(name)}`}
              icon={ICONS[type] ?? Blocks}
              text={name}
              detail={detail}
            />
          );
        })}
      </div>
    </Page>
  );
}

function EnableMount({ kind }: { readonly kind: MountKind }): ReactNode {
  const [choice, setChoice] = useState(Object.keys(kind.types)[0] ?? "");
  const plugins = useRegisteredPlugins(kind.category);
  const { name: type = choice, version = "" } = plugins.get(choice) ?? {};
  const options = { ...kind.types, ...Object.fromEntries([...plugins.keys()].map((label) => [label, label])) };
  const [typed, setTyped] = useState("");
  const path = typed.replace(/\/$/, "") || type;
  return (
    <ActionButton
      look="primary"
      icon={Plus}
      verb="Enable"
      title={kind === ENGINES ? "Enable an engine" : "Enable an auth method"}
      command={[kind.command, "enable", `-path=${path}`, ...(version ? [`-plugin-version=${version}`] : []), type]}
      run={() => write(kind.table + path, { type, ...(version && { plugin_version: version }) })}
      onDone={() => goTo(`${type === "kv-v2" ? "/secrets" : kind.page}/${encodePath(path)}/`)}
    >
      <SelectField label="Type" value={choice} options={options} onChange={setChoice} />
      <TextField label="Path" placeholder={type} value={typed} onChange={setTyped} />
    </ActionButton>
  );
}

export function DisableMount({ kind, mount }: { readonly kind: MountKind; readonly mount: Mount }): ReactNode {
  const name = mount.path.slice(kind.prefix.length, -1);
  const path = kind.table + name;
  const { may } = useRules();
  if (!may(path, "delete") || (kind === LOGINS && !may(path, "sudo")) || mount.path === "auth/token/") return null;
  return (
    <DeleteButton
      path={path}
      verb="Disable"
      icon={Trash2}
      title={`Disable ${mount.path}?`}
      typed={name}
      command={[kind.command, "disable", name]}
      onDone={() => goTo(kind.page)}
    >
      <p>{kind.loss}</p>
      {kind.prefix === "" && ["azure", "gcp"].includes(mount.type) && (
        <p>The accounts, keys and applications that its roles own stay in the cloud. Delete those roles first.</p>
      )}
    </DeleteButton>
  );
}
