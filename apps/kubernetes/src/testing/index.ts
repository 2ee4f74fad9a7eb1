/** The helpers and internals that the tests under `test/` and the benchmarks use. */
export { ControlPlane } from "./control-plane.ts";
