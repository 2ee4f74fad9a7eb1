/** Tells an approver who has passed a protection in the last days. */
import { emergencyText } from "@strongroom/workflows/shares";
import type { ReactNode } from "react";
import { useHeldRequests } from "../../api/approvals.ts";
import { Notice } from "../../components/states.tsx";

export function Emergencies(): ReactNode {
  return useHeldRequests("waiting").data?.emergencies?.map((emergency) => (
    <Notice key={emergency.request_id} tone="warn">
      {emergencyText(emergency)}
    </Notice>
  ));
}
