import { expect } from "vitest";
import { applicationMount } from "../support/application.mjs";
import type { Kind } from "../support/crowd/index.ts";
import { startCrowdProgram } from "../support/crowd/program.ts";
import { eventually, outcome } from "../support/programs.ts";
import type { EdgeMachine } from "./edge-machine.ts";

/** Starts the container `echo`. Its check runs so rarely that a new agent must take over the last result. */
export async function runEcho(machine: EdgeMachine, host: string, ...options: readonly string[]): Promise<void> {
	const labels = [`ROUTE=${host}`, `NAME=${host.split(".")[0]}`, "CHECK_HTTP=/", "CHECK_INTERVAL=1h"];
	const variables = labels.flatMap((label) => ["-e", `SERVICE_5000_${label}`]);
	const application = ["--env=INSTANCE=echo", `--volume=${applicationMount}`, "disco-demo-api", "node", "/app.mjs"];
	await machine.docker("run", "-d", "--name=echo", ...variables, ...options, ...application);
}

interface Visits {
	readonly addresses: readonly string[];
	readonly hosts: readonly string[];
	readonly kinds?: readonly Kind[];
}

/** Visits all hosts at all addresses over HTTPS during `work`, and expects that no request fails. */
export async function withoutFailedRequest(
	machine: EdgeMachine,
	{ addresses, hosts, ...options }: Visits,
	work: () => Promise<void>,
): Promise<void> {
	const sites = addresses.flatMap((address) => hosts.map((host) => ({ url: `https://${host}/`, address })));
	const node = machine.command(process.execPath).flat();
	const limits = { perSecond: 100 * addresses.length, openMax: 4 * sites.length, patienceMs: 30_000 };
	const crowd = await startCrowdProgram(node, { ...options, ...limits, sites });
	await work().finally(crowd.stop);

	const { succeeded, failures, details } = await crowd.stop();
	console.info("succeeded:", succeeded);
	expect(failures, details).toEqual({});
}

/** Waits until a container's log contains `text` `count` times. */
export async function waitForLog(machine: EdgeMachine, container: string, text: string, count = 1): Promise<void> {
	const log = async () => (await outcome(...machine.command("docker", "logs", container))).stderr;
	await eventually(`${container} logs "${text}"`, async () => (await log()).split(text).length > count, 90_000);
}

/** Follows docs/reference/edge.md#the-handover. */
export async function upgrade(machine: EdgeMachine): Promise<void> {
	await machine.docker("rename", "disco", "disco-old");
	await machine.start();
	await waitForLog(machine, "disco-old", "can be removed");
	await machine.docker("stop", "disco-old");
	await machine.docker("rm", "disco-old");
}
