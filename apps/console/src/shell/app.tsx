/** Chooses what the window shows, by the state of the node, the login and the address. */
import { Lock, Sparkles, Unplug } from "lucide-react";
import { type ReactNode, useEffect, useRef } from "react";
import { Link, Redirect, useLocation } from "wouter";
import { useNamespace } from "../api/location.ts";
import { type SealStatus, useSealStatus } from "../api/node.ts";
import { decodePath, queryString } from "../api/paths.ts";
import { queries } from "../api/queries.ts";
import { refreshRules } from "../api/rules.ts";
import { Conditions } from "../components/conditions.tsx";
import { lazy } from "../components/lazy.tsx";
import { ApprovalOffer, Empty, Loading } from "../components/states.tsx";
import { LoginPage } from "../pages/login/page.tsx";
import { useSession } from "../session/store.ts";
import { Banners } from "./banners.tsx";
import { CrashGuard } from "./crash-guard.tsx";
import { NotFound } from "./not-found.tsx";
import { Brand, Sidebar } from "./sidebar.tsx";
import { VIEWS } from "./views.ts";
import "./shell.css";

const AskForApproval = lazy(() => import("../pages/approvals/ask.tsx"));

/** A change of page reads the rules again if they are older than this. */
const RULES_AGE_MS = 30_000;
/** The page of a closed node says this itself, and has the form that mends it. */
const CEREMONY_KINDS = ["sealed", "not_initialized"];

export function App(): ReactNode {
  const [location] = useLocation();
  const [, name = "", ...below] = location.split("/");
  const status = useSealStatus();
  const session = useSession();
  const namespace = useNamespace();
  const isOpen = status.data?.sealed === false;
  const hasSidebar = isOpen && session !== undefined && name !== "invitation";
  const main = useRef<HTMLElement>(null);

  const isServing = isOpen && !status.isError;
  useEffect(() => {
    if (isServing) void queries.invalidateQueries({ predicate: ({ state }) => state.status === "error" });
  }, [isServing]);
  // A link that was followed is often gone, and the keyboard would start again from the top of the window.
  useEffect(() => {
    if (location !== "" && document.activeElement === document.body) main.current?.focus({ preventScroll: true });
    refreshRules(RULES_AGE_MS);
  }, [location]);

  const content = (): ReactNode => {
    const View = VIEWS.get(name);
    const view = View && <View path={decodePath(below.join("/"))} />;
    if (status.data === undefined) return status.errorUpdateCount > 0 ? <Disconnected /> : <Loading />;
    if (name === "ceremony") return view;
    if (!isOpen) return name === "" ? <Redirect to="/ceremony" replace /> : <Closed status={status.data} />;
    if (name === "invitation") return view;
    if (session === undefined || location.endsWith("/oidc/callback")) return <LoginPage />;
    // A start page without a namespace would show a tenant nothing.
    const home = namespace || session.namespace;
    if (name === "login" || (name === "" && home !== namespace)) {
      return <Redirect to={`/${queryString({ namespace: home })}`} replace />;
    }
    return view ?? <NotFound />;
  };

  // The ceremony room keeps new shares on screen while the node opens or a login ends, so its place in the tree is fixed.
  // The login page keeps a provider's error or a second factor while it returns to the address where the login began.
  const isFixed = name === "ceremony" || name === "invitation";
  const key = isFixed ? name : session === undefined ? "login" : JSON.stringify([name, session.token, namespace]);
  return (
    <ApprovalOffer value={AskForApproval}>
      <div className={hasSidebar ? "shell" : "plain"}>
        {hasSidebar ? (
          <Sidebar key={session.token} session={session} current={name} />
        ) : (
          <header>
            <Brand />
          </header>
        )}
        <main id="main" className="stack" tabIndex={-1} ref={main}>
          <Banners isDisconnected={status.isError && status.data !== undefined} />
          {!hasSidebar && name !== "invitation" && <Conditions isAnonymous except={CEREMONY_KINDS} />}
          <CrashGuard key={key}>{content()}</CrashGuard>
        </main>
      </div>
    </ApprovalOffer>
  );
}

function Disconnected(): ReactNode {
  return (
    <Empty icon={Unplug} tone="bad" title="The node does not answer">
      The console keeps trying. Every other node of the cluster serves it too.
    </Empty>
  );
}

function Closed({ status }: { readonly status: SealStatus }): ReactNode {
  const action = (
    <Link href="/ceremony" className="button primary">
      Go to the ceremony room
    </Link>
  );
  return status.initialized ? (
    <Empty icon={Lock} tone="warn" title="This node is sealed" action={action}>
      It serves no secrets until it is unsealed. This page then continues by itself.
    </Empty>
  ) : (
    <Empty icon={Sparkles} tone="info" title="This node is not initialized" action={action}>
      Initialize it to make a new cluster, or join it to an existing one.
    </Empty>
  );
}
