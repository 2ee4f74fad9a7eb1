import { FileText } from "lucide-react";
import type { ReactNode } from "react";
import { policyHref } from "../../api/paths.ts";
import { useRules } from "../../api/rules.ts";
import { Command } from "../../components/copy.tsx";
import { NamePicker } from "../../components/name-picker.tsx";

export function Policies(): ReactNode {
  const mayCreate = useRules().mayBelow("sys/policies/acl/", "update");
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
