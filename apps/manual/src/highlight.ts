/** Colours blocks of code during the build. */
import core from "highlight.js/lib/core";
import bash from "highlight.js/lib/languages/bash";
import go from "highlight.js/lib/languages/go";
import ini from "highlight.js/lib/languages/ini";
import json from "highlight.js/lib/languages/json";
import protobuf from "highlight.js/lib/languages/protobuf";
import python from "highlight.js/lib/languages/python";
import sql from "highlight.js/lib/languages/sql";
import typescript from "highlight.js/lib/languages/typescript";
import yaml from "highlight.js/lib/languages/yaml";

const highlighter = core.newInstance();
for (const [name, language] of Object.entries({ bash, go, ini, json, protobuf, python, sql, typescript, yaml })) {
  highlighter.registerLanguage(name, language);
}
highlighter.registerAliases("js", { languageName: "typescript" });
highlighter.registerLanguage("hcl", ({ HASH_COMMENT_MODE, QUOTE_STRING_MODE }) => ({
  aliases: ["tf"],
  keywords: { literal: ["true", "false"] },
  contains: [HASH_COMMENT_MODE, QUOTE_STRING_MODE, { scope: "attr", begin: /\b\w+(?= += )/ }],
}));
// A session has commands after `$ `, and their output. The button that copies a session takes only the commands.
// A command goes on after a backslash, and through a here-document.
highlighter.registerLanguage("console", ({ END_SAME_AS_BEGIN }) => ({
  contains: [
    {
      scope: "prompt",
      begin: /^\$ /,
      starts: {
        scope: "command",
        end: /$/,
        contains: [{ begin: /\\\n|<<</ }, END_SAME_AS_BEGIN({ begin: /<<-? ?['"]?(\w+)/, end: /^(\w+)$/ })],
      },
    },
    { scope: "output", begin: /^.+/ },
  ],
}));

/** Returns HTML, or undefined for an unknown language. */
export function highlight(code: string, language: string): string | undefined {
  return highlighter.getLanguage(language) && highlighter.highlight(code, { language, ignoreIllegals: true }).value;
}
