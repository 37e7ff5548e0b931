import { once } from "node:events";
import { readFileSync } from "node:fs";
import { get, type IncomingMessage } from "node:http";
import { setTimeout as sleep } from "node:timers/promises";
import { startApplication } from "../../test/support/application.mjs";
import { type Crowd, startCrowd } from "../../test/support/crowd/index.ts";
import { eventually } from "../../test/support/programs.ts";
import { exchange } from "../agents.ts";
import { cpuMs, waitUntilIdle } from "../template-agents.ts";
import { type Instance, type InstanceSource, nowMs } from "./instances.ts";
import { agentHost, type Stack } from "./stack.ts";

const patienceMs = 120_000;
/** How long CPU time still counts after the last instance serves, because the programs report a change later. */
const aftermathMs = 2_000;
/** The unit of the times in /proc/PID/stat. */
const tickMs = 10;

/** The result of starting some instances. */
export interface Change {
	/** For each instance, the time until the proxy served it. */
	readonly servedMs: readonly number[];
	/** The time from the start of the first instance to that of the last. */
	readonly spanMs: number;
	readonly reloads: number;
	readonly cpuMs: Readonly<Record<keyof Stack["programs"] | "commands", number>>;
}

/** Starts one instance every `gapMs`, waits until the proxy serves all of them, and stops them again. */
export async function measureChange(
	stack: Stack,
	source: InstanceSource,
	instances: readonly Instance[],
	gapMs = 0,
): Promise<Change> {
	const [reloadsBefore, before] = [stack.reloads(), readCpu(stack)];
	const times = await Promise.all(
		instances.map(async (instance, at) => {
			await sleep(at * gapMs);
			const startedAtMs = await source.start(instance);
			// The polls share the cores with the measured programs.
			await waitUntilServed(instance, instances.length === 1 ? 1 : 5);
			return { startedAtMs, servedMs: nowMs() - startedAtMs };
		}),
	);

	await sleep(aftermathMs);
	const after = readCpu(stack);
	const used = (part: keyof Change["cpuMs"]) => after[part] - before[part];
	const starts = times.map(({ startedAtMs }) => startedAtMs);
	const change = {
		servedMs: times.map(({ servedMs }) => servedMs),
		spanMs: Math.max(...starts) - Math.min(...starts),
		reloads: stack.reloads() - reloadsBefore,
		cpuMs: {
			agent: used("agent"),
			registrator: used("registrator"),
			template: used("template"),
			commands: used("commands"),
		},
	};

	await stopAll(stack, source, instances);
	return change;
}

/** Opens a WebSocket before each instance starts, and returns the number of HAProxy processes at the end. */
export async function countProcesses(stack: Stack, source: InstanceSource, instances: readonly Instance[]) {
	const chat = await startApplication({ host: agentHost, service: "chat" });
	const registration = JSON.stringify({ Name: "chat", Address: agentHost, Port: chat.port });
	await exchange(agentHost, "PUT", "/v1/agent/service/register", registration);
	await eventually("the chat", async () => (await ask({ name: "chat", service: "chat" })).resume().statusCode === 200);

	const crowds: Crowd[] = [];
	for (const instance of instances) {
		const sites = [{ url: "http://chat.localhost/", address: `${agentHost}:8080` }];
		crowds.push(await startCrowd({ sites, kinds: ["webSocket"] }));
		await source.start(instance);
		await waitUntilServed(instance, 10);
	}
	await sleep(aftermathMs);
	const processes = stack.haproxyProcesses();

	for (const crowd of crowds) {
		const { failed, details } = await crowd.stop();
		if (failed > 0) throw new Error(`a WebSocket has failed: ${details}`);
	}
	await chat.stop();
	await stopAll(stack, source, instances);
	return processes;
}

export async function waitUntilServed(instance: Instance, pauseMs: number): Promise<void> {
	const deadlineMs = nowMs() + patienceMs;
	let failure: unknown;

	while (nowMs() < deadlineMs) {
		try {
			const body = await (await ask(instance)).toArray();
			if (body.join("") === instance.name) return;
		} catch (error) {
			failure = error;
		}
		await sleep(pauseMs);
	}
	throw new Error(`the proxy does not serve ${instance.name}`, { cause: failure });
}

async function stopAll(stack: Stack, source: InstanceSource, instances: readonly Instance[]): Promise<void> {
	const countServers = () => stack.config().match(/^\t+server /gm)?.length ?? 0;
	const remaining = countServers() - instances.length;
	await Promise.all(instances.map((instance) => source.stop(instance)));

	await eventually("the instances have left the file", () => countServers() <= remaining, patienceMs);
	await sleep(aftermathMs);
	await Promise.all(Object.values(stack.programs).map(waitUntilIdle));
}

async function ask({ name, service }: Instance): Promise<IncomingMessage> {
	const headers = { host: `${service}.localhost`, "x-server": name };
	const [response] = await once(get({ host: agentHost, port: 8080, headers, agent: false }), "response");
	return response;
}

function readCpu({ programs: { agent, registrator, template } }: Stack): Change["cpuMs"] {
	// These two fields are the user and system time of the children that the process has waited for.
	const fields = readFileSync(`/proc/${template.pid}/stat`, "utf8").split(") ")[1]?.split(" ") ?? [];
	const commands = (Number(fields[13]) + Number(fields[14])) * tickMs;
	return { agent: cpuMs(agent), registrator: cpuMs(registrator), template: cpuMs(template), commands };
}
