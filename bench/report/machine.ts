import { execFileSync } from "node:child_process";
import { availableParallelism, cpus, release, totalmem } from "node:os";
import { setTimeout as sleep } from "node:timers/promises";
import { programPath } from "../../test/support/tools.ts";
import type { Table } from "./table.ts";

const busyShareMax = 0.05;
const sampleMs = 2_000;
const quietWaitMs = 60_000;

/** Each program with the arguments that print its version. */
const programs = [
	["Node", "node-shipped", "--version"],
	["HAProxy", "haproxy-3.2", "-v"],
	["Docker", "dockerd-newest", "--version"],
	["consul-template", "consul-template", "-v"],
	["Consul", "consul", "version"],
	["Traefik", "traefik", "version"],
	["Caddy", "caddy", "version"],
	["Vault", "vault", "version"],
] as const;

/** Returns the table with the hardware and the versions. Fails if a program is missing. */
export function describeMachine(): Table {
	const versions = programs.map(([title, program, argument]) => {
		const output = execFileSync("sh", ["-c", '"$0" "$1" 2>&1', programPath(program), argument], { encoding: "utf8" });
		const [version] = /\d+\.\d+\.\d+/.exec(output) ?? [];
		if (version === undefined) throw new Error(`${program} did not print its version: ${output}`);
		return `${title} ${version}`;
	});

	const rows = [
		["CPU", `${availableParallelism()} cores, ${cpus()[0]?.model}`],
		["memory", `${Math.round(totalmem() / 1024 ** 3)} GiB`],
		["kernel", `Linux ${/^[\d.]*\d/.exec(release())?.[0]}`],
		["programs", versions.join(", ")],
	];
	return { name: "Machine", head: ["", "measured with"], rows };
}

/** Waits until other programs use less than 5 % of the CPU. Fails after a minute. */
export async function waitUntilQuiet(): Promise<void> {
	const deadlineMs = performance.now() + quietWaitMs;
	for (;;) {
		const before = busyMs();
		await sleep(sampleMs);
		const share = (busyMs() - before) / sampleMs / cpus().length;
		if (share < busyShareMax) return;

		if (performance.now() > deadlineMs)
			throw new Error(`other programs use ${Math.round(100 * share)} % of the CPU; stop them and resume the run`);
	}
}

function busyMs(): number {
	return cpus().reduce((sum, { times }) => sum + times.user + times.nice + times.sys + times.irq, 0);
}
