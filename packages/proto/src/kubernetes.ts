/** The services that Kubernetes calls. They have their own entry point because no server or client needs them. */
export { CSIDriverProvider } from "./gen/kubernetes/csi_pb.ts";
export { KeyManagementService } from "./gen/kubernetes/kms_pb.ts";
