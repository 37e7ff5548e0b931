// Defines the lanes of the test suite, which scripts/test.mjs runs.
import { mkdtempSync, readdirSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

/** The folder for the logs and data of this run. */
export const logs = mkdtempSync(join(tmpdir(), "disco-test-"));

/**
 * Node parses these certificates at every start, which takes two to three times as long as the rest of its start. The tests start
 * thousands of programs, and only npm needs the certificates (lane `package`).
 */
const certificatesOfNpm = { NODE_EXTRA_CA_CERTS: process.env.NODE_EXTRA_CA_CERTS };
delete process.env.NODE_EXTRA_CA_CERTS;

const recorded = "test/conformance";
const scenarios = (suite) =>
	readdirSync(`${recorded}/${suite}/scenarios`)
		.sort()
		.map((name) => `${recorded}/${suite}/scenarios/${name}`);
// Only the reporter `verbose` prints second attempts.
export const vitest = (project) => [
	"node_modules/.bin/vitest",
	"run",
	"--project",
	project,
	"--reporter",
	project === "sim" ? "default" : "verbose",
];
export const program = (name) => `node dist/disco${name}.js`;

/** Gives a command more processor time than the others; a lower `level` gives more. */
const preferred = (level) => ["sh", "scripts/priority.sh", String(level)];

/**
 * The priority of the tests with Docker, of recorded cases that wait for a fixed time, and of the soak, whose servers would otherwise lose their
 * leader all the time.
 */
export const first = preferred(-5);

/** Starts a new agent for one replay on its own loopback address, so that it can use the usual ports. */
const disco = (host, extra = []) => ({
	host,
	command: [
		process.execPath,
		"dist/disco.js",
		"agent",
		"-dev",
		"-bind",
		host,
		"-client",
		host,
		"-log-level=warn",
		...extra,
	],
});
export const consul = (host, extra = []) => ({
	host,
	command: ["consul", "agent", "-dev", "-bind", host, "-client", host, "-log-level=warn", ...extra],
});

/** The management token of the replay with access control. */
const token = "2b778dd9-f5f1-6f29-b4b4-9a5fa948757a";

/** An agent with access control that denies by default. Unlike the agents above, it is not in dev mode, and has front threads. */
const guarded = (host, name, tokens) => ({
	host,
	folder: join(logs, name),
	command: [
		process.execPath,
		"dist/disco.js",
		"agent",
		"-server",
		"-bootstrap",
		"-datacenter=dc1",
		`-data-dir=${join(logs, name)}`,
		"-bind",
		host,
		"-client",
		host,
		"-log-level=warn",
		"-compat",
		"-enable-script-checks",
		"-encrypt=pUqJrVyVRj5jsiYEkM/tFQYfWyJIv4s3XkvDwy7Cu5s=",
		"-hcl",
		`acl { enabled = true, default_policy = "deny", enable_token_persistence = true, tokens { ${tokens} } }`,
		"-hcl",
		"performance { front_threads = 2 }",
	],
});

export const replay = (suite, name, args) => ["node", `${recorded}/${suite}/${name}`, ...args];

/** Replays the recorded HTTP API in dev mode. */
const replayHttp = (host, name, frontThreads) => ({
	name: `replay http (${name})`,
	floor: "http",
	agent: disco(host, [
		"-compat",
		"-enable-script-checks",
		"-hcl",
		`telemetry { prometheus_retention_time = "60s" } performance { front_threads = ${frontThreads} }`,
	]),
	command: replay("http", "replay.mjs", [
		"--base",
		`http://${host}:8500`,
		// Run one scenario at a time, because `block-kv-missing` fails in parallel with other writes, also with the real Consul.
		"--no-slow",
		...scenarios("http"),
	]),
});

/** Replays the recorded DNS answers. */
const replayDns = (frontThreads) => ({
	name: `replay dns (front threads: ${frontThreads})`,
	floor: "dns",
	command: replay("dns", "replay.mjs", [
		"--agent",
		`${program("")} agent -dev -config-file {config} -hcl performance{front_threads=${frontThreads}}`,
		...scenarios("dns"),
	]),
});

/**
 * The steps of each lane: name, command, and maybe its environment. A replay has a `floor` (its key in floors.json) and the `agent`
 * that it needs, and maybe a `secondAgent`, which joins the first one from the datacenter dc2.
 */
export const lanes = {
	lint: [{ name: "lint", command: ["bash", "scripts/lint.sh"] }],
	package: [{ name: "package", command: ["bash", "scripts/package-check.sh"], environment: certificatesOfNpm }],
	unit: [{ name: "unit", command: vitest("unit"), vitest: true, repeatsFiles: true }],
	sim: [{ name: "sim", command: vitest("sim"), vitest: true }],
	e2e: [{ name: "e2e", command: [...preferred(-3), ...vitest("e2e"), "--retry=0"], vitest: true, repeatsFiles: true }],
	http: [
		replayHttp("127.21.0.1", "dev", 0),
		// The answers have to be the same with front threads.
		...(process.env.DISCO_LONG === undefined
			? []
			: [replayHttp("127.21.0.4", "dev, 1 front thread", 1), replayHttp("127.21.0.5", "dev, 4 front threads", 4)]),
		{
			name: "replay http (acl)",
			floor: "http, acl",
			agent: { ...guarded("127.21.0.2", "acl", `initial_management = "${token}", agent = "${token}"`), token },
			command: replay("http", "replay.mjs", [
				"--base",
				"http://127.21.0.2:8500",
				"--token",
				token,
				...scenarios("http"),
			]),
		},
		{
			name: "replay http (bootstrap)",
			floor: "http, bootstrap",
			agent: { ...guarded("127.21.0.3", "bootstrap", ""), isHidden: true },
			command: replay("http", "replay.mjs", [
				"--base",
				"http://127.21.0.3:8500",
				"--profile",
				"bootstrap",
				...scenarios("http"),
			]),
		},
	],
	dns: [replayDns(0), ...(process.env.DISCO_LONG === undefined ? [] : [replayDns(1), replayDns(4)])],
	cli: [
		{
			name: "replay cli",
			floor: "cli",
			command: [
				...first,
				...replay("cli", "run.mjs", [
					"--bin",
					"node dist/disco.js",
					...readdirSync(`${recorded}/cli/cases`)
						.sort()
						.map((name) => `${recorded}/cli/cases/${name}`),
				]),
			],
		},
	],
	"go-client": [
		{
			name: "tests of Consul's Go client",
			floor: "go-client",
			// These tests give each agent only two seconds to start.
			command: [...preferred(-12), "node", "test/go-client/run.mjs", "1.34.5"],
		},
	],
	template: [
		{
			name: "replay template/gotext",
			floor: "template/gotext",
			command: replay("template", "replay.mjs", [
				"gotext",
				"--engine",
				"node dist/gotext-engine.js",
				"--errors",
				"full",
			]),
		},
		...["functions", "runner", "handlebars"].map((part, number) => ({
			name: `replay template/${part}`,
			floor: `template/${part}`,
			agent: consul(`127.22.0.${number + 1}`),
			command: replay("template", "replay.mjs", [
				part,
				"--bin",
				`${program("-template")} -compat`,
				"--http",
				`http://127.22.0.${number + 1}:8500`,
			]),
		})),
		...["functions", "handlebars"].map((part, number) => {
			const [host, otherHost] = [`127.22.0.${2 * number + 4}`, `127.22.0.${2 * number + 5}`];
			return {
				name: `replay template/${part}, two datacenters of disco`,
				floor: `template/${part}, two datacenters`,
				agent: disco(host),
				secondAgent: disco(otherHost, ["-datacenter", "dc2", "-retry-join-wan", host]),
				command: replay("template", "replay.mjs", [
					part,
					"--dc2",
					"--bin",
					`${program("-template")} -compat`,
					"--http",
					`http://${host}:8500`,
				]),
			};
		}),
	],
	env: [
		{
			name: "replay envconsul",
			floor: "envconsul",
			agent: consul("127.23.0.1"),
			command: replay("envconsul", "replay.mjs", [
				"--bin",
				`${program("-env")} -compat`,
				"--http",
				"http://127.23.0.1:8500",
			]),
		},
		{
			name: "replay envconsul on disco",
			floor: "envconsul on disco",
			agent: disco("127.23.0.2"),
			command: replay("envconsul", "replay.mjs", [
				"--bin",
				`${program("-env")} -compat`,
				"--http",
				"http://127.23.0.2:8500",
			]),
		},
	],
	docker: [{ name: "docker", docker: true }],
	soak: [{ name: "soak", command: [...first, "bash", "scripts/soak.sh", "2m", "--load", "0.3", "--seed", "24"] }],
};
