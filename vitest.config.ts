import { defineConfig } from "vitest/config";
import { bundled } from "./test/support/bundled.ts";
import { LongestFirst } from "./test/support/longest-first.ts";

/** Folders with unit tests; `test/` holds what crosses folders and starts real programs (its own lanes, see scripts/test.sh). */
const sources = "{agent,client,lib,registrator,template,envconsul,examples,bench,scripts}";

/** Same random cases in every run. */
const propertySeed = "test/support/property-seed.ts";

export default defineConfig({
	test: {
		maxWorkers: 2,
		sequence: { sequencer: LongestFirst },
		coverage: {
			provider: "v8",
			include: ["{agent,client,lib,registrator,template,envconsul}/**/*.ts"],
			exclude: ["**/*.{test,sim,bench}.ts"],
		},
		projects: [
			{
				extends: true,
				test: {
					name: "unit",
					pool: "threads",
					// Files share the modules of their thread, because loading them again for each file takes longer than the tests.
					isolate: false,
					include: [`${sources}/**/*.test.ts`, "test/fuzz/**/*.test.ts"],
					// Against hanging, not for speed: the lanes share two cores, and those with real programs come first.
					testTimeout: 300_000,
					// Real sockets, files and processes: as for e2e, what needed a second attempt is printed. Nothing random may need it.
					retry: process.env["CI"] ? 1 : 0,
					setupFiles: [propertySeed],
				},
			},
			{
				extends: true,
				plugins: [bundled(/\.sim\.ts$/)],
				test: {
					name: "sim",
					pool: "threads",
					include: [`${sources}/**/*.sim.ts`],
					testTimeout: 600_000,
					setupFiles: [propertySeed],
				},
			},
			{
				extends: true,
				test: {
					name: "e2e",
					pool: "forks",
					// As for `unit`: loading the modules again for each file took 5 % of this lane's processor time.
					isolate: false,
					// These tests often wait for programs.
					maxWorkers: 3,
					// Vitest requires it for projects with different numbers of workers.
					sequence: { groupOrder: 1 },
					include: ["test/**/*.test.ts"],
					exclude: ["test/docker/**", "test/conformance/**", "test/fuzz/**", "node_modules/**"],
					// Many real programs share two cores here. `npm test` repeats failed files after all lanes instead (scripts/second-attempts.mjs).
					retry: 1,
					testTimeout: 120_000,
					hookTimeout: 120_000,
				},
			},
			{
				extends: true,
				test: {
					name: "docker",
					pool: "forks",
					maxWorkers: 1,
					sequence: { groupOrder: 2 },
					include: ["test/docker/**/*.test.ts"],
					retry: 1,
					testTimeout: 300_000,
					hookTimeout: 300_000,
				},
			},
		],
	},
});
