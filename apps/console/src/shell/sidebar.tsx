import { ChevronsUpDown, Layers, LogOut, Menu, Search, X } from "lucide-react";
import { type ReactNode, useEffect, useState } from "react";
import { Link } from "wouter";
import { goTo, useNamespace } from "../api/location.ts";
import { useSealStatus } from "../api/node.ts";
import { useLoad, useOnce } from "../api/queries.ts";
import { hasStatus, read } from "../api/request.ts";
import { useRules } from "../api/rules.ts";
import { Button } from "../components/button.tsx";
import { lazy } from "../components/lazy.tsx";
import { dependentsOf, end } from "../session/lifetime.ts";
import type { Session } from "../session/store.ts";
import logo from "./logo.svg";
import { useUsableSections } from "./sections.ts";

const NamespaceDialog = lazy(() => import("./namespace-dialog.tsx"));
const LogoutDialog = lazy(() => import("./logout-dialog.tsx"));
const loadSearch = () => import("../search/dialog.tsx");
const SearchDialog = lazy(loadSearch);

export function Brand(): ReactNode {
  const name = useSealStatus().data?.cluster_name;
  return (
    <div className="beside brand">
      <img src={logo} alt="" width={32} height={32} />
      <div className="grow">
        <strong>Strongroom</strong>
        <span className="muted small clipped">{name}</span>
      </div>
    </div>
  );
}

/** On a phone it is one bar, and its menu opens on request. */
export function Sidebar({ session, current }: { readonly session: Session; readonly current: string }): ReactNode {
  const sections = useUsableSections() ?? [];
  const namespace = useNamespace() || "root";
  const { isKnown, may } = useRules();
  const usesNamespaces = namespace !== "root" || may("sys/namespaces/", "list");
  const below = useLoad(["namespaces"], () => read<{ keys?: string[] }>("sys/internal/ui/namespaces"), {
    enabled: isKnown && !usesNamespaces,
  });
  const [isChoosing, setChoosing] = useState(false);
  const [isMenuOpen, setMenuOpen] = useState(false);
  const closeMenu = (): void => setMenuOpen(false);
  return (
    <header className={isMenuOpen ? "sidebar open" : "sidebar"}>
      <a className="skip" href="#main">
        Skip to the page
      </a>
      <Brand />
      <SearchButton onClose={closeMenu} />
      <Button
        className="menu-button"
        icon={isMenuOpen ? X : Menu}
        label="Menu"
        aria-expanded={isMenuOpen}
        onClick={() => setMenuOpen(!isMenuOpen)}
      />
      {(usesNamespaces || Boolean(below.data?.keys?.length)) && (
        <Button className="namespace-button" icon={Layers} onClick={() => setChoosing(true)}>
          <span className="unseen">Namespace </span>
          <span className="grow clipped">{namespace}</span>
          <ChevronsUpDown className="muted" />
        </Button>
      )}
      {isChoosing && (
        <NamespaceDialog
          home={session.namespace}
          onClose={() => {
            setChoosing(false);
            closeMenu();
          }}
        />
      )}
      <nav className="stack grow" aria-label="Sections">
        {sections.map(({ name, title, icon: Icon }) => (
          <Link key={name} href={`/${name}`} aria-current={name === current ? "page" : undefined} onClick={closeMenu}>
            <Icon />
            {title}
          </Link>
        ))}
      </nav>
      <div className="row account">
        <Link
          href="/token"
          className="grow"
          aria-current={current === "token" ? "page" : undefined}
          onClick={closeMenu}
        >
          <span className="muted small clipped">Your token</span> <span className="clipped">{session.name}</span>
        </Link>
        <LogoutButton session={session} />
      </div>
    </header>
  );
}

/** Asks first if the login has issued something, or may have. */
function LogoutButton({ session }: { readonly session: Session }): ReactNode {
  const logOut = (revokes: boolean): void => {
    end("logout", { revokes });
    goTo("/login");
  };
  const listing = useOnce({
    mutationFn: () => dependentsOf(session),
    onSuccess: ({ count }) => count === 0 && logOut(true),
    // The token is a batch token, has ended, or may not revoke itself.
    onError: (error) => hasStatus(error, 400, 403) && logOut(false),
  });
  const onClick = (): void => (session.isOwned ? listing.mutate() : logOut(false));
  return (
    <>
      <Button look="quiet" icon={LogOut} label="Log out" busy={listing.isPending} onClick={onClick} />
      {(listing.isSuccess || listing.isError) && (
        <LogoutDialog dependents={listing.data} onLogOut={logOut} onClose={listing.reset} />
      )}
    </>
  );
}

/** Also opens the search on Ctrl+K or ⌘K, and on a slash outside a field. */
function SearchButton({ onClose }: { readonly onClose: () => void }): ReactNode {
  const [isOpen, setOpen] = useState(false);
  useEffect(() => {
    // The keys that follow the shortcut must find the field. A failure shows when the search is opened.
    loadSearch().catch(() => undefined);
    const onKey = (event: KeyboardEvent): void => {
      const { key, ctrlKey, metaKey, defaultPrevented, target } = event;
      const isTyping = target instanceof Element && target.closest("input, textarea, select, [contenteditable]");
      const isShortcut = ctrlKey || metaKey ? key === "k" : key === "/" && !isTyping;
      if (!isShortcut || defaultPrevented || document.querySelector("[role=dialog]")) return;
      event.preventDefault();
      setOpen(true);
    };
    addEventListener("keydown", onKey);
    return () => removeEventListener("keydown", onKey);
  }, []);
  return (
    <>
      <Button
        className="search-button"
        icon={Search}
        aria-keyshortcuts="Control+K Meta+K /"
        onClick={() => setOpen(true)}
      >
        <span className="grow">Search everything</span>
        <kbd aria-hidden>/</kbd>
      </Button>
      {isOpen && (
        <SearchDialog
          onClose={() => {
            setOpen(false);
            onClose();
          }}
        />
      )}
    </>
  );
}
