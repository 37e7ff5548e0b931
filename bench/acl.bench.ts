/**
 * Measures the CPU time of one authorization decision, with few and with many rules, and of parsing and compiling a
 * policy. Then measures what a read costs disco and the real Consul, both without access control and with a token. It
 * only prints the results.
 *
 *     npm run build && node --import tsx bench/acl.bench.ts            BENCH_ROUNDS=9 BENCH_SECONDS=3
 */
import { compilePermissions, type Permissions, parsePolicy } from "../agent/security/policy/index.ts";
import { type Agent, exchange, startAgent, toolsDir } from "./agents.ts";
import { getsPerSecond } from "./load.ts";
import { cpuMs } from "./process-figures.ts";
import { formatSpread, spread } from "./statistics.ts";

const rounds = Number(process.env["BENCH_ROUNDS"] ?? 9);
const decisions = 2_000_000;

/** Names like those in a service catalog; half of them match a rule. */
const names = Array.from(
	{ length: 1_000 },
	(_, index) => `app-${index % 400}/${index % 2 === 0 ? "web" : "db"}/instance-${index}`,
);

function buildPolicy(ruleCount: number): string {
	const rules = Array.from({ length: ruleCount }, (_, index) =>
		index % 4 === 0
			? `key "app-${index}/web/instance-${index}" { policy = "read" }`
			: `key_prefix "app-${index}/${"web/".slice(0, index % 5)}" { policy = "write" }`,
	);
	return rules.join("\n");
}

/** Returns the CPU time used so far. Other load on the machine affects it less than elapsed time. */
function cpuUs(): number {
	const { user, system } = process.cpuUsage();
	return user + system;
}

function decisionNs(permissions: Permissions): number {
	const permission = { resource: "key", access: "write" } as const;
	let allowed = 0;
	const startUs = cpuUs();
	for (let index = 0; index < decisions; index++) {
		if (permissions.allows(permission, names[index % names.length] as string)) allowed++;
	}
	const tookUs = cpuUs() - startUs;
	if (allowed > decisions) throw new Error("unreachable: keeps the loop's result in use");
	return (tookUs * 1e3) / decisions;
}

console.log(`node ${process.version}, ${rounds} rounds: median (min-max)\n`);
for (const ruleCount of [1, 5, 200, 5_000]) {
	const text = buildPolicy(ruleCount);
	const parseUs: number[] = [];
	const compileUs: number[] = [];
	const eachNs: number[] = [];
	for (let round = 0; round < rounds; round++) {
		const startUs = cpuUs();
		const policy = parsePolicy(text, "bench");
		const parsedUs = cpuUs();
		const permissions = compilePermissions([policy], "deny");
		compileUs.push(cpuUs() - parsedUs);
		parseUs.push(parsedUs - startUs);
		eachNs.push(decisionNs(permissions));
	}
	const row = [
		`decision ${formatSpread(spread(eachNs), " ns")}`,
		`parse ${formatSpread(spread(parseUs), " us")}`,
		`compile ${formatSpread(spread(compileUs), " us")}`,
	];
	console.log(`${String(ruleCount).padStart(5)} rules  ${row.join("   ")}`);
}

process.env["PATH"] = `${toolsDir}:${process.env["PATH"] ?? ""}`;
const seconds = Number(process.env["BENCH_SECONDS"] ?? 3);
const management = "8f1c2b1e-5a0e-4b5c-9d6f-2f0d5a3b7c11";
const paths = { "one key": "/v1/kv/app/1", "20 instances": "/v1/health/service/web" };

/** Writes a key and 20 instances, and returns the secret of a token that may read them. */
async function fill(host: string, token: string): Promise<string> {
	const put = async (path: string, body: unknown) => {
		const response = await exchange(host, "PUT", `${path}?token=${token}`, JSON.stringify(body));
		if (response.status !== 200) throw new Error(`${path}: ${response.text}`);
		return JSON.parse(response.text) as { readonly SecretID: string };
	};

	await put(paths["one key"], "value");
	for (let node = 0; node < 20; node++) {
		await put("/v1/catalog/register", {
			Node: `n${node}`,
			Address: "10.0.0.1",
			Service: { Service: "web", Port: node },
		});
	}

	if (token === "") return "";
	const rules = ["key_prefix", "node_prefix", "service_prefix"].map((each) => `${each} "" { policy = "read" }`);
	await put("/v1/acl/policy", { Name: "read", Rules: rules.join("\n") });

	return (await put("/v1/acl/token", { Policies: [{ Name: "read" }] })).SecretID;
}

console.log("\nserver's CPU time per read, us: without access control, with a token\n");
for (const name of ["disco", "consul"] as const) {
	const agents: readonly Agent[] = [
		await startAgent(name, "127.31.4.1"),
		await startAgent(name, "127.31.4.2", { managementToken: management }),
	];
	const tokens = [await fill("127.31.4.1", ""), await fill("127.31.4.2", management)];
	for (const [what, path] of Object.entries(paths)) {
		const costsUs: readonly [number[], number[]] = [[], []];
		for (let round = 0; round < rounds; round++) {
			for (const [side, { host, process }] of agents.entries()) {
				const beforeMs = cpuMs(process.pid);
				const perSecond = await getsPerSecond(host, path, seconds, { token: tokens[side] });
				costsUs[side as 0 | 1].push(((cpuMs(process.pid) - beforeMs) * 1_000) / (perSecond * seconds));
			}
		}
		const [without, withToken] = costsUs.map((each) => formatSpread(spread(each)));
		console.log(`${name.padEnd(8)}${what.padEnd(14)}${without?.padEnd(28)}${withToken}`);
	}
	for (const agent of agents) await agent.close();
}
