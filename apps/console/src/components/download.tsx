/** Text that the user takes away as a file. */
import { Download } from "lucide-react";
import type { ReactNode } from "react";
import { Button } from "./button.tsx";

/** Saves the text with a final line break. */
export function download(file: string, text: string): void {
  const href = URL.createObjectURL(new Blob([`${text}\n`], { type: "application/octet-stream" }));
  Object.assign(document.createElement("a"), { href, download: file }).click();
  URL.revokeObjectURL(href);
}

export function DownloadButton({ file, text, label }: { file: string; text: string; label: string }): ReactNode {
  return (
    <Button icon={Download} title={`Download ${file}`} onClick={() => download(file, text)}>
      {label}
    </Button>
  );
}
