/** The sections in the menu, in its order. */
import {
  Blocks,
  House,
  KeyRound,
  LogIn,
  type LucideIcon,
  Network,
  ScrollText,
  ShieldCheck,
  Stamp,
  Trash2,
  UserRound,
  Users,
  WandSparkles,
} from "lucide-react";
import { useNamespace } from "../api/location.ts";
import { type Mounts, useMounts } from "../api/node.ts";
import { type Rules, useRules } from "../api/rules.ts";
import { offersSetup, type Standing as SetupStanding } from "../pages/setup/catalog.ts";
import { useSession } from "../session/store.ts";

/** What decides whether the menu offers a section. */
interface Standing extends SetupStanding, Pick<Rules, "mayBelow"> {
  /** True if the token belongs to an entity. */
  readonly isPerson: boolean;
}

interface Section {
  /** The first segment of its addresses. */
  readonly name: string;
  readonly title: string;
  readonly icon: LucideIcon;
  /** True if the token can do something there. */
  readonly isOffered: (standing: Standing) => boolean;
}

const DELETABLE_IN_SYSTEM = ["sys/mounts/", "sys/auth/", "sys/policies/", "sys/namespaces/", "identity/"];

const SECTIONS: readonly Section[] = [
  { name: "", title: "Start", icon: House, isOffered: () => true },
  {
    name: "cluster",
    title: "Cluster",
    icon: Network,
    isOffered: ({ may, isRoot }) => isRoot && may("sys/overview", "read"),
  },
  {
    name: "secrets",
    title: "Secrets",
    icon: KeyRound,
    isOffered: () => true,
  },
  {
    name: "engines",
    title: "Engines",
    icon: Blocks,
    isOffered: ({ may, mounts }) =>
      mounts.engines.length > 0 || may("sys/mounts/new", "update") || may("sys/leases/lookup/", "sudo"),
  },
  {
    name: "approvals",
    title: "Approvals",
    icon: Stamp,
    isOffered: ({ isPerson }) => isPerson,
  },
  {
    name: "logins",
    title: "Logins",
    icon: LogIn,
    isOffered: ({ may, mayBelow, mounts }) =>
      mounts.logins.some(({ path }) => path !== "auth/token/" && mayBelow(path)) || may("sys/auth/new", "sudo"),
  },
  {
    name: "setup",
    title: "Set up",
    icon: WandSparkles,
    isOffered: offersSetup,
  },
  {
    name: "access",
    title: "Access",
    icon: ShieldCheck,
    isOffered: ({ may }) => may("sys/policies/explain", "update") || may("sys/policies/acl/", "list"),
  },
  {
    name: "people",
    title: "People",
    icon: UserRound,
    isOffered: ({ may }) =>
      ["entity/id", "group/id", "invitation", "mfa/method", "mfa/login-enforcement"].some((list) =>
        may(`identity/${list}/`, "list"),
      ),
  },
  {
    name: "audit",
    title: "Audit",
    icon: ScrollText,
    isOffered: ({ may }) => may("sys/audit-tail", "sudo") || may("sys/audit", "sudo"),
  },
  {
    name: "trash",
    title: "Trash",
    icon: Trash2,
    isOffered: ({ mayBelow, mounts }) =>
      [
        ...Object.values(mounts).flatMap((each: Mounts["stores"]) => each.map(({ path }) => path)),
        ...DELETABLE_IN_SYSTEM,
      ]
        .filter((path) => path !== "cubbyhole/")
        .some((path) => mayBelow(path, "delete")),
  },
  {
    name: "ceremony",
    title: "Ceremonies",
    icon: Users,
    // A custodian joins by a link, and needs no menu.
    isOffered: ({ may, isRoot }) =>
      isRoot &&
      ["ceremony", "custodians", "rekey/init", "rekey-recovery-key/init", "generate-root/attempt"].some((path) =>
        may(`sys/${path}`, "read", "update"),
      ),
  },
];

const NO_MOUNTS: Mounts = { stores: [], engines: [], logins: [] };

/** Returns the sections in which the token can do something, or undefined until that is known. */
export function useUsableSections(): readonly Section[] | undefined {
  const rules = useRules();
  const { data: mounts = NO_MOUNTS, isPending } = useMounts();
  const isRoot = useNamespace() === "";
  const isPerson = Boolean(useSession()?.entityId);
  if (!rules.isKnown || isPending) return undefined;
  // A token that may not read its rules is offered only what its mounts show.
  const may: Rules["may"] = rules.isBlind ? () => false : rules.may;
  const maySome: Rules["maySome"] = rules.isBlind ? () => false : rules.maySome;
  return SECTIONS.filter(({ isOffered }) =>
    isOffered({ may, maySome, mayBelow: rules.mayBelow, mounts, isRoot, isPerson }),
  );
}
