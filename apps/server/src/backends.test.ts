import * as auth from "@strongroom/auth";
import type { BackendFactory } from "@strongroom/logical";
import * as secrets from "@strongroom/secrets";
import { describe, expect, it } from "vitest";
import { allBackends } from "./backends.ts";

const namesOf = (factories: readonly BackendFactory[]) =>
  new Map(factories.map(({ category, type, aliases }) => [`${category}/${type}`, aliases]));

describe("allBackends", () => {
  it("has the names that each factory of the packages declares", () => {
    const declared = Object.values({ ...auth, ...secrets }).filter((each) => typeof each === "object");
    expect(namesOf(allBackends())).toEqual(namesOf(declared));
  });

  it("finds the folder and the factory of each type", () => {
    for (const factory of allBackends()) {
      const { category, type } = factory;
      const declared = Object.values(category === "auth" ? auth : secrets).find(
        (each) => typeof each === "object" && each.type === type,
      );
      const [mount, expected] = [{ type, options: new Map() }, declared as BackendFactory];
      expect(factory.create(mount).help, `${category}/${type}`).toBe(expected.create(mount).help);
    }
  });

  it("loads a type once, when more than its names is needed", () => {
    const loaded: string[] = [];
    const factories = allBackends((category, folder) => {
      loaded.push(`${category}/${folder}`);
      return category === "auth" ? auth : secrets;
    });
    namesOf(factories);
    expect(loaded).toEqual([]);
    const pki = factories.find(({ type }) => type === "pki");
    expect([pki?.revoker, pki?.drivers]).toEqual([secrets.pkiFactory.revoker, undefined]);
    expect(loaded).toEqual(["secret/pki"]);
  });
});
