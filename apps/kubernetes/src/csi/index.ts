/** The provider for the Secrets Store CSI driver. */
export { runCsi } from "./csi.ts";
