/** The Secrets Store CSI driver with its own manifests. No image of it can be pulled, so it runs on the machine itself. */
import { join } from "node:path";
import { tool } from "../../services/kubernetes/kubernetes-clients.ts";
import type { Machine } from "./machine.ts";
import { soon } from "./shop.ts";

const DRIVER = "secrets-store.csi.k8s.io";
const TOKEN_REQUESTS = JSON.stringify({ spec: { tokenRequests: [{ audience: "vault" }] } });

/** Starts the driver with the settings of the guide, and returns the function that stops it. */
export async function startCsiDriver(machine: Machine, providersDir: string): Promise<() => Promise<void>> {
  const tools = await tool("cluster-tools");
  const [socket, registry] = [join(machine.folder, "driver.sock"), "/var/lib/kubelet/plugins_registry/driver.sock"];
  await machine.shell(`rm -f '${socket}' ${registry}
    for file in '${tools}'/deploy/{csidriver.yaml,secrets-store.csi.x-k8s.io_*}; do kubectl apply -f "$file"; done
    kubectl patch csidriver ${DRIVER} -p '${TOKEN_REQUESTS}'
    kubectl wait --for=condition=Established crds --all`);
  // The kubelet refuses a driver that does not listen yet, so the registrar starts after it.
  const running = machine.spawn(`exec &>csi-driver.log
    trap 'kill $(jobs -p)' EXIT
    '${tools}/secrets-store-csi-driver' '--endpoint=unix://${socket}' --nodeid=machine --metrics-addr=127.0.0.1:8095 \\
      '--provider-volume=${providersDir}' --enable-secret-rotation --rotation-poll-interval=5s &
    until [ -S '${socket}' ]; do kill -0 $!; sleep 0.2; done
    '${tools}/csi-registrar' '${socket}' ${registry} &
    cat`);
  await soon(() => machine.field("csinode/machine", ".spec.drivers[*].name")).toBe(DRIVER);
  return async () => {
    running.child.stdin?.end();
    await running;
  };
}
