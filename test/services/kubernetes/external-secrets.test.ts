/**
 * The controller as a process, between a real control plane, three nodes and PostgreSQL. Its tests are parts of one
 * run, because starting these is expensive. They build on each other.
 */
import { describe } from "vitest";
import { testFaults } from "./external-secrets/faults.ts";
import { testGenerators } from "./external-secrets/generators.ts";
import { testOptions } from "./external-secrets/options.ts";
import { testPolicies } from "./external-secrets/policies.ts";
import { openShop } from "./external-secrets/shop.ts";
import { testStores } from "./external-secrets/stores.ts";
import { testValues } from "./external-secrets/values.ts";

openShop();

describe("an ExternalSecret", testValues);
describe("an ExternalSecret with policies", testPolicies);
describe("a store", testStores);
describe("a generator", testGenerators);
describe("the controller", testFaults);
describe("a controller with further sources", testOptions);
