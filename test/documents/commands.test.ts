import { readdirSync } from "node:fs";
import { resolve } from "node:path";
import { describe, expect, it } from "vitest";
import { newHost } from "../support/addresses.ts";
import { expectScript, readBlocks } from "./pages.ts";

// Runs the blocks marked `sh` of each page as one script, with an agent that uses the default ports.

/** test/examples/prometheus-secure.test.ts runs the commands of this page. */
const testedElsewhere = ["docs/reference/metrics.md"];

const [server, client] = [newHost(), newHost()];
/** The page's commands end by writing the files for TLS. This starts agents with them, and writes keys. */
const useTlsFiles = `
disco agent -node=s1 -server -bootstrap -bind=${server} -client=${server} -data-dir=s1 -config-file=server.hcl >s1.log 2>&1 &
disco agent -node=c1 -bind=${client} -client=${client} -data-dir=c1 -retry-join=${server} -config-file=client.hcl >c1.log 2>&1 &
soon disco kv put -http-addr=${client}:8500 hello world

disco agent -dev -config-file=https.hcl -serf-lan-port=9301 -server-port=9300 -serf-wan-port=-1 -dns-port=-1 >https.log 2>&1 &
soon disco kv put -http-addr=https://127.0.0.1:8501 -ca-file=consul-agent-ca.pem \\
	-client-cert=dc1-cli-consul-0.pem -client-key=dc1-cli-consul-0-key.pem hello world
`;
const securityPage = "docs/reference/security.md";

const commandsOf = (page: string) =>
	readBlocks(page, "sh")
		.join("\n")
		.replaceAll("/usr/local/lib/disco/examples", `'${resolve("examples")}'`);
const pages = readdirSync("docs", { recursive: true, encoding: "utf8" })
	.map((name) => `docs/${name}`)
	.filter((name) => name.endsWith(".md") && !testedElsewhere.includes(name) && commandsOf(name) !== "");

/** Only the page about security needs tokens. The default policy allows everything else without one. */
const startAgent = (page: string) => `
disco agent -dev -log-level=warn -hcl 'acl { enabled = ${page === securityPage} }' >agent.log 2>&1 &
until curl -fs -X PUT -d yes http://127.0.0.1:8500/v1/kv/ready >/dev/null; do sleep 0.1; done
`;
const program = "#!/bin/sh\necho done\n";

describe("commands in the documentation", () => {
	it("exist", () => expect(pages.length).toBeGreaterThan(3));

	it.each(pages)("of %s work", (page) =>
		expectScript(`${startAgent(page)}${commandsOf(page)}${page === securityPage ? useTlsFiles : ""}`, {
			files: { "report.sh": program, handler: program },
		}),
	);
});
