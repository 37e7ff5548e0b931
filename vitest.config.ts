import { resolve } from "node:path";
import { defaultExclude, defineConfig } from "vitest/config";
import ResultsReporter from "./scripts/test/reporter.ts";
import { ListedOrder } from "./scripts/test/sequencer.ts";
import { toolsPath } from "./test/support/tools.ts";

// A project defines how its files are loaded. test/suites.json defines which command runs them.

/** Directories with unit tests. `test/` holds the tests that span directories and start real programs. */
const sources =
	"{agent,cli,client,lib,registrator,template,balancer,deploy,ui,envconsul,edge,protocol,status,examples,bench,scripts,site}";

/** These simulations span directories, so they are loaded like the files in `test/`. */
const simulations = "{balancer,deploy}/sim/**/*.test.ts";

/** Same random cases in every run. */
const propertySeed = "test/support/property-seed.ts";

const isExploring = process.env["DISCO_EXPLORE"] !== undefined;

/** The timeouts only stop hanging tests. They do not measure speed. */
const timeoutMs = isExploring ? 3_600_000 : 600_000;
const unitTimeoutMs = isExploring ? timeoutMs : 120_000;

export default defineConfig({
	test: {
		// scripts/test/lane.ts sets the variable, because projects ignore --maxWorkers.
		maxWorkers: Number(process.env["DISCO_TEST_WORKERS"] ?? 2),
		pool: "forks",
		// Node imports the files itself, because Vite's runner would turn each use of an import into a getter call.
		// `vi.mock` does not work in this mode.
		experimental: { viteModuleRunner: false, nodeLoader: false },
		execArgv: ["--enable-source-maps", "--import", resolve("test/support/load-typescript.mjs")],
		testTimeout: timeoutMs,
		hookTimeout: timeoutMs,
		// The default of one second is too short for a busy machine.
		expect: { poll: { timeout: 30_000 } },
		// Keeps Consul from contacting HashiCorp to check for updates.
		env: { PATH: toolsPath, CHECKPOINT_DISABLE: "1" },
		// Files share their process, so no test may leave a variable behind.
		unstubEnvs: true,
		reporters: process.env["DISCO_TEST_RESULTS"] === undefined ? ["default"] : ["default", new ResultsReporter()],
		sequence: { sequencer: ListedOrder },
		projects: [
			{
				extends: true,
				test: {
					name: "unit",
					// Files share the modules of their process, because loading them again for each file takes longer than the
					// tests.
					isolate: false,
					include: [`${sources}/**/*.{test,sim}.ts`, "test/fuzz/**/*.test.ts"],
					exclude: [...defaultExclude, simulations],
					setupFiles: [propertySeed],
					testTimeout: unitTimeoutMs,
					hookTimeout: unitTimeoutMs,
				},
			},
			{
				extends: true,
				test: {
					name: "e2e",
					// Files share the modules of their process, and with them the counter of test/support/addresses.ts.
					isolate: false,
					include: ["test/**/*.test.ts", simulations],
					exclude: ["test/docker/**", "test/conformance/**", "test/fuzz/**"],
				},
			},
			{
				extends: true,
				test: {
					name: "docker",
					include: ["test/docker/**/*.test.ts"],
				},
			},
		],
	},
});
