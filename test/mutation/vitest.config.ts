// Runs the test files in the variable TESTS for StrykerJS.
import { resolve } from "node:path";
import { defineConfig } from "vitest/config";
import base from "../../vitest.config.ts";

const { projects: _projects, sequence: _sequence, ...shared } = base.test ?? {};

export default defineConfig({
	test: {
		...shared,
		isolate: false,
		execArgv: ["--disable-warning=ExperimentalWarning", "--import", resolve("test/mutation/load-text.mjs")],
		setupFiles: ["test/support/property-seed.ts", "test/mutation/keep-compiled.mjs"],
		// Stryker's --testFiles would activate mutants in module-level constants too late, so that they all survive.
		include: (process.env["TESTS"] ?? "").split(","),
	},
});
