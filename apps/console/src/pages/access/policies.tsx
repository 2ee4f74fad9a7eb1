import { FileText } from "lucide-react";
import type { ReactNode } from "react";
import { useMay } from "../../api/queries.ts";
import { Command } from "../../components/copy.tsx";
import { NamePicker } from "../../components/name-picker.tsx";
import { policyHref } from "../../components/references.tsx";

export function Policies(): ReactNode {
  const mayCreate = useMay(["sys/policies/acl/new"])("sys/policies/acl/new", "update");
  return (
    <>
      <NamePicker
        label="Policies"
        listPath="sys/policies/acl"
        icon={FileText}
        mayCreate={mayCreate}
        hrefOf={policyHref}
      />
      <Command words={["policy", "list"]} />
    </>
  );
}
