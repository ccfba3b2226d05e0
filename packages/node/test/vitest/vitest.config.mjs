import { fileURLToPath } from "node:url";

export default {
  resolve: { alias: { "@app": fileURLToPath(new URL("app", import.meta.url)) } },
  test: { setupFiles: ["./setup.ts"], maxWorkers: 1 },
};
