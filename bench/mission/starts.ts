import { once } from "node:events";
import { readFileSync, watch } from "node:fs";
import { get } from "node:http";
import { join } from "node:path";
import { createInterface } from "node:readline";
import type { Readable } from "node:stream";
import { setTimeout as sleep } from "node:timers/promises";
import Docker from "dockerode";
import { eventually } from "../../test/support/programs.ts";
import { cpuMs, waitUntilIdle } from "../template-agents.ts";
import type { Stack } from "./stack.ts";

const docker = new Docker();
const patienceMs = 120_000;
/** The pause for the reload that follows the last file, so that it does not count for the next start. */
const reloadMsMax = 1_000;

/** The results of starting some containers together. Each container's times count from its `start` event. */
export interface Start {
	readonly writtenMs: readonly number[];
	readonly servedMs: readonly number[];
	readonly reloads: number;
	readonly cpuMs: Readonly<Record<string, number>>;
}

/** Creates a container that listens as soon as it runs. Its service has the same name, and no check. */
export async function createContainer(name: string): Promise<void> {
	await docker.createContainer({
		name,
		Image: "busybox:static",
		Cmd: ["sh", "-c", "echo ok >/tmp/index.html; exec httpd -f -p 5000 -h /tmp"],
		Env: [`SERVICE_5000_NAME=${name}`],
		ExposedPorts: { "5000/tcp": {} },
	});
}

/** Starts the containers at once, waits until HAProxy serves all of them, and kills them again. */
export async function measureStart(stack: Stack, names: readonly string[]): Promise<Start> {
	const programs = Object.entries(stack.programs);
	const isListed = (text: string, name: string) => text.includes(`:${name}:5000 `);
	const readConfig = () => readFileSync(join(stack.dir, "haproxy.cfg"), "utf8");

	const [started, written] = [new Map<string, number>(), new Map<string, number>()];
	const events = (await docker.getEvents({ filters: { type: ["container"], event: ["start"] } })) as Readable;
	createInterface({ input: events }).on("line", (line) => {
		const { Actor, timeNano } = JSON.parse(line) as { Actor: { Attributes: { name: string } }; timeNano: number };
		started.set(Actor.Attributes.name, timeNano / 1e6);
	});
	const watcher = watch(stack.dir, (_event, file) => {
		if (file !== "haproxy.cfg") return;
		const [atMs, text] = [nowMs(), readConfig()];
		for (const name of names) if (!written.has(name) && isListed(text, name)) written.set(name, atMs);
	});

	const [reloadsBefore, cpuBefore] = [stack.reloads(), programs.map(([, child]) => cpuMs(child))];
	const [served] = await Promise.all([
		waitUntilServed(names, written),
		...names.map((name) => docker.getContainer(name).start()),
	]).finally(() => {
		watcher.close();
		events.destroy();
	});

	await Promise.all(Object.values(stack.programs).map(waitUntilIdle));
	const sinceEvent = (times: ReadonlyMap<string, number>) =>
		names.map((name) => (times.get(name) ?? Number.NaN) - (started.get(name) ?? Number.NaN));
	const result = {
		writtenMs: sinceEvent(written),
		servedMs: sinceEvent(served),
		reloads: stack.reloads() - reloadsBefore,
		cpuMs: Object.fromEntries(programs.map(([name, child], at) => [name, cpuMs(child) - (cpuBefore[at] ?? 0)])),
	};

	await Promise.all(names.map((name) => docker.getContainer(name).kill()));
	const hasLeft = (text: string) => !names.some((name) => text.includes(`backend ${name}_backend`));
	await eventually("the containers have left the file", () => hasLeft(readConfig()), patienceMs);
	await sleep(reloadMsMax);
	await Promise.all(Object.values(stack.programs).map(waitUntilIdle));
	return result;
}

/** Polls each container's host from the moment at which the file lists it, and returns when each first responded. */
async function waitUntilServed(names: readonly string[], listed: ReadonlyMap<string, number>) {
	const served = new Map<string, number>();
	const deadlineMs = nowMs() + patienceMs;
	let failure: unknown;

	const ask = async (name: string) => {
		if ((await statusOf(name)) === 200) served.set(name, nowMs());
	};

	while (served.size < names.length) {
		if (nowMs() > deadlineMs) throw new Error(`HAProxy serves ${served.size} of ${names.length}`, { cause: failure });

		const waiting = names.filter((name) => listed.has(name) && !served.has(name));
		await Promise.all(waiting.map(ask)).catch((error: unknown) => {
			failure = error;
		});
		// The polls share the cores with the measured programs.
		await sleep(names.length === 1 ? 2 : 25);
	}
	return served;
}

async function statusOf(name: string): Promise<number> {
	const request = get({ host: "127.0.0.1", port: 8080, headers: { host: `${name}.localhost` }, agent: false });
	const [response] = await once(request, "response");
	return response.resume().statusCode;
}

/** Uses the same clock as Docker's events. */
function nowMs(): number {
	return performance.timeOrigin + performance.now();
}
