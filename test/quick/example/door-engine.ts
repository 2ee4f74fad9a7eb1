/** A secrets engine that exists only in the tests: it keeps the combinations of doors. `CONTRIBUTING.md` teaches with it. */
import { type BackendFactory, defineBackend, definePath, NamedRows } from "@strongroom/logical";

interface Door {
  readonly floor: number;
  readonly combination: string;
}

const DOORS = new NamedRows<Door>({ version: 1, folder: "doors/", noun: "door" });
const NAME = { type: "string", description: "The name of the door.", default: "" } as const;
const COMBINATION = { type: "string", secret: true, description: "The combination of its lock." } as const;
const nameOf = (fields: { get(name: "name"): string }): string => fields.get("name");

const pathDoor = definePath({
  pattern: "doors/:name",
  object: { noun: "door", list: "doors" },
  fields: { name: NAME, combination: COMBINATION, floor: { type: "int", description: "The floor that it is on." } },
  operations: {
    read: DOORS.readOperation("Read a door.", nameOf, ({ floor }) => ({ floor })),
    delete: DOORS.deleteOperation("Delete a door.", nameOf),
    update: {
      summary: "Create or change a door.",
      handler: ({ storage }, _request, fields) => {
        const { floor = 0, combination = "" } = DOORS.read(storage, nameOf(fields)) ?? {};
        DOORS.write(storage, nameOf(fields), {
          floor: fields.get("floor") ?? floor,
          combination: fields.get("combination") ?? combination,
        });
        return { kind: "empty" };
      },
    },
  },
  synopsis: "A door and its lock.",
  description: "",
});

const pathCombination = definePath({
  pattern: "combination/:name",
  effect: { class: "secret", partOf: "doors/:name" },
  task: { title: "Get a combination", names: "doors" },
  fields: { name: NAME, combination: COMBINATION },
  operations: {
    read: DOORS.readOperation("Read the combination of a door.", nameOf, ({ combination }) => ({ combination })),
    update: {
      summary: "Change the combination of a door.",
      handler: ({ storage }, _request, fields) => {
        const door = DOORS.require(storage, nameOf(fields));
        DOORS.write(storage, nameOf(fields), { ...door, combination: fields.get("combination") ?? door.combination });
        return { kind: "empty" };
      },
    },
  },
  synopsis: "The combination of a door.",
  description: "",
});

const backend = defineBackend({
  type: "door",
  title: "Door locks",
  help: "Keeps the combinations of doors.",
  paths: [DOORS.listPath("doors"), pathDoor, pathCombination],
});

export const doorFactory: BackendFactory = { type: "door", category: "secret", create: () => backend };
