import { ChevronsUpDown, Layers, LogOut } from "lucide-react";
import { lazy, type ReactNode, Suspense, useState } from "react";
import { Link } from "wouter";
import { goTo, useNamespace } from "../api/location.ts";
import { useSealStatus } from "../api/node.ts";
import { Button } from "../components/button.tsx";
import { end } from "../session/lifetime.ts";
import type { Session } from "../session/store.ts";
import logo from "./logo.svg";
import { useUsableSections } from "./sections.ts";

const NamespaceDialog = lazy(() => import("./namespace-dialog.tsx"));

export function Brand(): ReactNode {
  const name = useSealStatus().data?.cluster_name;
  return (
    <div className="brand">
      <img src={logo} alt="" width={32} height={32} />
      <div className="grow">
        <strong>Strongroom</strong>
        <span className="muted small clipped">{name}</span>
      </div>
    </div>
  );
}

export function Sidebar({ session, current }: { readonly session: Session; readonly current: string }): ReactNode {
  const sections = useUsableSections() ?? [];
  const namespace = useNamespace() || "root";
  const [isChoosing, setChoosing] = useState(false);
  const logOut = (): void => {
    end("logout");
    goTo("/login");
  };
  return (
    <header className="sidebar">
      <a className="skip" href="#main">
        Skip to the page
      </a>
      <Brand />
      <Button className="namespace-button" icon={Layers} onClick={() => setChoosing(true)}>
        <span className="unseen">Namespace </span>
        <span className="grow clipped">{namespace}</span>
        <ChevronsUpDown className="muted" />
      </Button>
      <Suspense>
        {isChoosing && <NamespaceDialog home={session.namespace} onClose={() => setChoosing(false)} />}
      </Suspense>
      <nav aria-label="Sections">
        {sections.map(({ name, title, icon: Icon }) => (
          <Link key={name} href={`/${name}`} aria-current={name === current ? "page" : undefined}>
            <Icon />
            {title}
          </Link>
        ))}
      </nav>
      <div className="row account">
        <div className="grow">
          <span className="muted small clipped">Logged in as</span>
          <span className="clipped">{session.name}</span>
        </div>
        <Button look="quiet" icon={LogOut} label="Log out" onClick={logOut} />
      </div>
    </header>
  );
}
