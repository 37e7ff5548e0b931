import { readdirSync } from "node:fs";
import { resolve } from "node:path";
import { describe, expect, it } from "vitest";
import { expectScript, readBlocks } from "./pages.ts";

// Runs the blocks marked `sh` of each page as one script, with an agent that uses the default ports.

/** test/examples/prometheus-secure.test.ts runs the commands of this page. */
const testedElsewhere = ["docs/reference/metrics.md"];
/** The commands of these pages start the agents that they need. */
const withOwnAgents = ["docs/reference/configuration.md", "docs/migration/datacenters.md", "docs/migration/tls.md"];

const commandsOf = (page: string) =>
	readBlocks(page, "sh")
		.join("\n")
		.replaceAll("/usr/local/lib/disco/examples", `'${resolve("examples")}'`);
const pages = readdirSync("docs", { recursive: true, encoding: "utf8" })
	.map((name) => `docs/${name}`)
	.filter((name) => name.endsWith(".md") && !testedElsewhere.includes(name) && commandsOf(name) !== "");

/** Only docs/reference/access-control.md needs tokens. The default policy allows everything else without one. */
const startAgent = (page: string) => `
disco agent -dev -log-level=warn -hcl 'acl { enabled = ${page === "docs/reference/access-control.md"} }' >agent.log 2>&1 &
until curl -fs -X PUT -d yes http://127.0.0.1:8500/v1/kv/ready >/dev/null; do sleep 0.1; done
`;
const program = "#!/bin/sh\necho done\n";

describe("commands in the documentation", () => {
	it("exist", () => expect(pages.length).toBeGreaterThan(3));

	it.each(pages)("of %s work", (page) =>
		expectScript(`${withOwnAgents.includes(page) ? "" : startAgent(page)}${commandsOf(page)}`, {
			files: { "report.sh": program, handler: program },
		}),
	);
});
