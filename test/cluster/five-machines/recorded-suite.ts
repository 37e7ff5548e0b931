import { mkdir, readdir, readFile, rename, writeFile } from "node:fs/promises";
import { join, resolve } from "node:path";
import type { Machine } from "./machine.ts";
import type { MachineCluster } from "./machine-cluster.ts";

const scenarios = resolve("test/conformance/http/scenarios");
const replay = resolve("test/conformance/http/replay.mjs");

/** The response depends on the number of agents, and the recorded cluster had only one. */
const countsAgents = /^status\/operator-keyring, listed: /;
/** These cases describe a cluster that is not secure: its access control and its gossip encryption are off. */
const needOpenCluster = /^(?:acl\/acl-disabled|status\/operator-keyring-off), /;

interface Step {
	readonly scenario: string;
	readonly name?: string;
	readonly fails: readonly string[];
}

/** Replays the requests that were recorded with access control, and returns the failed ones. */
export async function replayWithToken(cluster: MachineCluster, machine: Machine): Promise<readonly string[]> {
	const failures = await run(cluster, machine, "acl", scenarios);
	return failures.filter((failure) => !countsAgents.test(failure));
}

/**
 * Replays the requests that were recorded without access control, and returns the failed ones. Responses include the
 * default policy in a header, and that policy is different here.
 */
export async function replayOpenWithToken(cluster: MachineCluster, machine: Machine): Promise<readonly string[]> {
	const dir = join(cluster.dir, "scenarios");
	await mkdir(dir);
	for (const name of await readdir(scenarios)) {
		const text = await readFile(join(scenarios, name), "utf8");
		await writeFile(join(dir, name), text.replaceAll(/("X-Consul-Default-ACL-Policy": *)"allow"/g, '$1"deny"'));
	}

	// `block-kv-missing` fails with concurrent writes, even with the real Consul, so its file runs one scenario at a
	// time.
	const serial = join(cluster.dir, "serial-scenarios");
	await mkdir(serial);
	await rename(join(dir, "blocking.json"), join(serial, "blocking.json"));

	const failures = [...(await run(cluster, machine, "dev", serial, 1)), ...(await run(cluster, machine, "dev", dir))];
	return failures.filter((failure) => !needOpenCluster.test(failure));
}

async function run(cluster: MachineCluster, machine: Machine, profile: string, dir: string, jobs = 8) {
	const file = join(cluster.dir, `${profile}.json`);
	const options = {
		base: "http://127.0.0.1:8500",
		token: cluster.token,
		profile,
		role: "client",
		jobs: String(jobs),
		json: file,
	};
	const words = Object.entries(options).flatMap(([name, value]) => [`--${name}`, value]);
	const files = (await readdir(dir)).map((name) => join(dir, name));

	// It exits with 1 if anything failed.
	await machine.outcome([process.execPath, replay, ...words, "--no-slow", ...files]);
	const { passed, steps } = JSON.parse(await readFile(file, "utf8")) as { passed: number; steps: readonly Step[] };
	if (passed === 0) throw new Error(`no recorded request of ${profile} was answered correctly`);

	return steps.flatMap(({ scenario, name, fails }) =>
		fails.length === 0 ? [] : [`${scenario}, ${name}: ${fails.join("; ")}`],
	);
}
