import { defaultClientConditions, defineConfig } from "vite";

export default defineConfig({
  base: "/ui/",
  resolve: { conditions: ["source", ...defaultClientConditions] },
  build: {
    outDir: "build",
    // The content security policy allows no inlined font.
    assetsInlineLimit: 0,
    rolldownOptions: {
      // The libraries' "use client" is for servers that render React.
      onLog: (level, log, report) => log.code === "MODULE_LEVEL_DIRECTIVE" || report(level, log),
      // The code that every page needs compresses better as one file.
      output: { codeSplitting: { groups: [{ name: "shell", tags: ["$initial"] }] } },
    },
  },
  server: { proxy: { "/v1": { target: process.env["VAULT_ADDR"] ?? "http://127.0.0.1:8200", ws: true } } },
});
