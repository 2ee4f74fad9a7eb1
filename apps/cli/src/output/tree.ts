/** Draws sorted paths as a tree, one name on each line. */
export function tree(paths: readonly string[]): string {
  const root: Folder = new Map();
  for (const path of paths) {
    let folder = root;
    // A secret and a folder can have the same name, so folders keep their slash.
    for (const name of path.split(/(?<=\/)/)) {
      folder = folder.getOrInsertComputed(name, () => new Map());
    }
  }
  return draw(root, "");
}

interface Folder extends Map<string, Folder> {}

function draw(folder: Folder, indent: string): string {
  return [...folder]
    .map(([name, below], i) => {
      const last = i === folder.size - 1;
      return `${indent}${last ? "└── " : "├── "}${name}\n${draw(below, `${indent}${last ? "    " : "│   "}`)}`;
    })
    .join("");
}
