import { resolve } from "node:path";
import { defineConfig } from "vitest/config";
import ResultsReporter from "./scripts/test/reporter.ts";
import { ListedOrder } from "./scripts/test/sequencer.ts";
import { toolsPath } from "./test/support/tools.ts";

// A project says how its files are loaded. test/suites.json says which command runs them.

/** Folders with unit tests. `test/` has the tests that cross folders and start real programs. */
const sources = "{agent,cli,client,lib,registrator,template,envconsul,images,examples,bench,scripts}";

/** Same random cases in every run. */
const propertySeed = "test/support/property-seed.ts";

const isLong = process.env["DISCO_LONG"] !== undefined;
const isExploring = process.env["DISCO_EXPLORE"] !== undefined;

/** The time-outs end tests that hang. They do not measure speed. */
const timeoutMs = isExploring ? 3_600_000 : isLong ? 600_000 : 120_000;

export default defineConfig({
	test: {
		// scripts/test/lane.ts sets the variable, because projects ignore --maxWorkers.
		maxWorkers: Number(process.env["DISCO_TEST_WORKERS"] ?? 2),
		pool: "forks",
		// Node imports the files itself. Vite's runner would make each use of an import a call of a getter. `vi.mock` does
		// not work this way.
		experimental: { viteModuleRunner: false, nodeLoader: false },
		execArgv: ["--enable-source-maps", "--import", resolve("test/support/load-typescript.mjs")],
		testTimeout: timeoutMs,
		hookTimeout: timeoutMs,
		// The default of one second is too short for a busy machine.
		expect: { poll: { timeout: 30_000 } },
		// Consul would ask its makers for a newer version.
		env: { PATH: toolsPath, CHECKPOINT_DISABLE: "1" },
		// Files share their process, so no test may leave a variable behind.
		unstubEnvs: true,
		reporters: process.env["DISCO_TEST_RESULTS"] === undefined ? ["default"] : ["default", new ResultsReporter()],
		sequence: { sequencer: ListedOrder },
		coverage: {
			provider: "v8",
			include: ["{agent,cli,client,lib,registrator,template,envconsul,images}/**/*.ts"],
			exclude: ["**/*.{test,sim,bench}.ts"],
		},
		projects: [
			{
				extends: true,
				test: {
					name: "unit",
					// Files share the modules of their process, because loading them again for each file takes longer than the
					// tests.
					isolate: false,
					include: [`${sources}/**/*.{test,sim}.ts`, "test/fuzz/**/*.test.ts"],
					setupFiles: [propertySeed],
				},
			},
			{
				extends: true,
				test: {
					name: "e2e",
					// Files share the modules of their process, and with them the counter of test/support/addresses.ts.
					isolate: false,
					include: ["test/**/*.test.ts"],
					exclude: ["test/docker/**", "test/conformance/**", "test/fuzz/**"],
				},
			},
			{
				extends: true,
				test: {
					name: "docker",
					include: ["test/docker/**/*.test.ts"],
					testTimeout: Math.max(timeoutMs, 300_000),
					hookTimeout: Math.max(timeoutMs, 300_000),
				},
			},
		],
	},
});
