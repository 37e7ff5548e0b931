// Checks the rules for test files that no linter covers. scripts/lint.sh runs it.
import { readFileSync } from "node:fs";
import { listingProblems, projectFiles, readSuites, testFiles } from "./suites.ts";

/** A loopback address other than 127.0.0.1, or the beginning of one. */
const fixedAddress = /\b127\.(?!0\.0\.[01]\b)(\d+|\$\{.+?\})\.[\d$]/;

const mayHaveAddresses = new Set([
	"test/support/addresses.ts",
	// The recorded data directories contain the addresses of their servers.
	"test/cluster/former-data.ts",
]);

/** Returns a line for each fixed address in the tests that start programs. The fuzzer's samples open no socket. */
function addressProblems(): readonly string[] {
	return projectFiles("test/")
		.filter((path) => path.endsWith(".ts") && !path.startsWith("test/fuzz/") && !mayHaveAddresses.has(path))
		.flatMap((path) =>
			readFileSync(path, "utf8")
				.split("\n")
				.flatMap((line, at) =>
					fixedAddress.test(line.replaceAll("\\", ""))
						? [`${path}:${at + 1} has a fixed address; use test/support/addresses.ts`]
						: [],
				),
		);
}

const problems = [...listingProblems(readSuites(), testFiles()), ...addressProblems()];
for (const problem of problems) console.error(problem);
process.exitCode = problems.length === 0 ? 0 : 1;
