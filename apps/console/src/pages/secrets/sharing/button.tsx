import { Share2 } from "lucide-react";
import { type ReactNode, useState } from "react";
import { useRules } from "../../../api/rules.ts";
import { Button } from "../../../components/button.tsx";
import { lazy } from "../../../components/lazy.tsx";
import { type Entry, isCubbyhole } from "../store.ts";

const ShareDialog = lazy(async () => ({ default: (await import("./dialog.tsx")).ShareDialog }));

/** Offers to share a folder, if the token may list its shares. */
export function ShareButton({ entry }: { readonly entry: Entry }): ReactNode {
  const [isOpen, setOpen] = useState(false);
  const { may } = useRules();
  if (isCubbyhole(entry.mount) || !may(`sys/shares/${entry.path}`, "list")) return null;
  return (
    <>
      <Button icon={Share2} onClick={() => setOpen(true)}>
        Share
      </Button>
      {isOpen && <ShareDialog entry={entry} onClose={() => setOpen(false)} />}
    </>
  );
}
