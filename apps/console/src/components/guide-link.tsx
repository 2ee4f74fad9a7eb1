/** Links to the manual that the node serves. They open in a new tab, so that a form keeps what was typed. */
import { BookOpen } from "lucide-react";
import type { ReactNode } from "react";
import { useLocation } from "wouter";
import { mountOf, useMounts } from "../api/node.ts";
import { decodePath } from "../api/paths.ts";
import { guideAddress, guideOfPage, guideOfType } from "./guides.ts";

interface GuideLinkProps {
  /** The path below `docs/` without `.md`, such as `guides/engines/kv`. It may end with `#anchor`. */
  readonly page: string;
  /** The text of a link within a sentence. Without it, the link looks like a button. */
  readonly children?: ReactNode;
}

function GuideLink({ page, children }: GuideLinkProps): ReactNode {
  return (
    <a className={children ? undefined : "button quiet"} href={guideAddress(page)} target="_blank" rel="noopener">
      {children ?? (
        <>
          <BookOpen />
          Guide
        </>
      )}
    </a>
  );
}

/** Links to the guide of the page that is shown. */
export function PageGuide(): ReactNode {
  const address = decodePath(useLocation()[0].slice(1));
  const [section] = address.split("/");
  if (section === "engines" || section === "logins") return <MountGuide section={section} address={address} />;
  return <GuideLink page={guideOfPage(address)} />;
}

function MountGuide(props: { readonly section: "engines" | "logins"; readonly address: string }): ReactNode {
  const { section, address } = props;
  const path = (section === "logins" ? "auth/" : "") + address.slice(section.length + 1);
  const mount = mountOf(useMounts().data?.[section] ?? [], path);
  return <GuideLink page={mount === undefined ? guideOfPage(address) : guideOfType(section, mount.type)} />;
}

/** Links to the explanation of an error's code. */
export function ErrorGuide({ code }: { readonly code: string }): ReactNode {
  return (
    <p className="small">
      <GuideLink page={`reference/errors#${code}`}>
        About the error <code>{code}</code>
      </GuideLink>
    </p>
  );
}
