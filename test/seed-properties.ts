/** Gives property-based tests the same cases in every run, so that a red build is explained by its change. */
import fc from "fast-check";

fc.configureGlobal({ seed: Number(process.env["STRONGROOM_PROPERTY_SEED"] ?? 1) });
