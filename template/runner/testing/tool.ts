import type { Clock, Random } from "../../../lib/env/index.ts";
import type { DiscoError } from "../../../lib/errors.ts";
import { silentLogger } from "../../../lib/log/index.ts";
import type { ExecConfig, TemplateConfig } from "../../config/index.ts";
import { Haproxy } from "../../haproxy/index.ts";
import { HaproxyFiles } from "../../units/haproxy-files.ts";
import { createRunner } from "../runner.ts";
import type { Template } from "../template.ts";
import type { Runner } from "../types.ts";
import { createWatches } from "../watches.ts";
import { type AgentModel, instancesId } from "./agent-model.ts";
import type { Machine } from "./machine.ts";
import { markModel, unitModel } from "./unit-model.ts";

interface Surroundings {
	readonly clock: Clock;
	readonly random: Random;
	readonly agent: AgentModel;
	readonly machine: Machine;
	readonly say: (text: string) => void;
}

const waitMs = 300_000;

function haproxyText(key: string, lines: string): string {
	return `global\n\tstats socket /s level admin\n# key ${key}\nbackend web\n${lines}\n`;
}

/** Starts the real runner, watches and HAProxy driver, wired as in a session. */
export function startTool({ clock: realClock, random, agent, machine, say }: Surroundings) {
	const { setup } = machine;
	let isKilled = false;
	const unlessKilled = () => (isKilled ? new Promise<void>(() => {}) : Promise.resolve());
	const clock: Clock = {
		nowMs: () => realClock.nowMs(),
		monotonicMs: () => realClock.monotonicMs(),
		after: (delayMs, callback) => realClock.after(delayMs, () => isKilled || callback()),
	};

	const { access } = machine;
	const haproxy = new Haproxy([], {
		access: {
			...access,
			connect(...args) {
				const { ask, close } = access.connect(...args);
				return { ask: (command) => unlessKilled().then(() => ask(command)), close };
			},
		},
		client: agent.client,
		clock,
		random,
		log: silentLogger,
		waitMs,
		passive: false,
		once: false,
		findBlockedPort: async () => undefined,
		onRenderDue: () => runner.refresh(),
		onMaintenanceDue: () => runner.wake(),
	});

	const createTemplate = (name: string): Template => ({
		name,
		text: "",
		execute(lookup) {
			const used = [
				agent.dependency(name),
				setup.haproxy ? haproxy.dependency("web", name) : agent.dependency(instancesId),
			];
			const [key, servers] = used.map((each) => String(lookup(each)?.value)) as [string, string];
			const text = setup.haproxy ? haproxyText(key, servers) : `${key}+${servers}`;
			const missing = used.filter((each) => lookup(each) === undefined);
			return haproxy.complete({ used, missing, result: { text } }, lookup, name, name);
		},
	});

	const exec = setup.hasExec ? ({ timeoutMs: 30_000 } as ExecConfig) : undefined;
	const proxy = { haproxy, exec, isBalancer: false, program: { started: () => false, mayBeStopping: () => false } };
	const templates = setup.templates.map((each) => {
		const steps = {
			members: [{ destination: each.name } as TemplateConfig],
			waitMs: each.waits ? 4_000 : 0,
			commandTimeoutMs: 30_000,
			hasCommand: each.program !== undefined,
			verifies: each.verifies && each.rollsBack,
		};
		const connect = (put: (text: string) => void) =>
			new HaproxyFiles(proxy, { ...steps, rewrite: ({ text }) => unlessKilled().then(() => put(text)) }, silentLogger);
		return unitModel(each, { machine, template: createTemplate(each.name), connect, unlessKilled });
	});

	const watches = createWatches({
		clock,
		random,
		waitMs,
		fetch: (dependency, query) => dependency.fetch({ client: agent.client, clock }, query),
		retry: { attempts: 0, backoffMs: 250, maxBackoffMs: 2_000 },
		joinsKeys: false,
		maxStaleMs: 0,
		honourNoRetry: false,
		firstValueOnly: false,
		errOnFailedLookup: false,
		onAbsent() {},
		onHang() {},
		onValue: ({ id }, value) => runner.received(id, value),
		onResponse: ({ id }) => runner.readFinished(id, true),
		onRetry: ({ id }) => runner.readFinished(id, false),
		onFailed: (dependency, error) => runner.watchFailed(dependency, error),
	});

	const { signal } = new AbortController();
	const runCommand = () =>
		unlessKilled()
			.then(() => machine.runCommand("exec"))
			.then(
				() => undefined,
				(error: DiscoError) => error,
			)
			.finally(unlessKilled);
	const runExec = async () => (setup.hasExec ? haproxy.aroundExec(runCommand, signal) : undefined);

	let hasRendered = false;
	const runner: Runner = createRunner({
		clock,
		templates,
		watches,
		once: false,
		parseOnly: false,
		commandFatal: false,
		retriesCommands: true,
		compat: false,
		reloads: false,
		awaitsExec: setup.hasExec,
		execMark: { ...markModel(machine, "exec"), clear: async () => void machine.marks.delete("exec") },
		async onRendered(changed, isSkipped) {
			const runs = (changed || !hasRendered) && !isSkipped;
			hasRendered = true;
			return runs ? runExec() : undefined;
		},
		onEarlyRepair: runExec,
		onError: ({ message }) => say(`error: ${message}`),
		onWaiting() {},
		onStale() {},
		onDebug() {},
	});

	haproxy.start();
	void runner.run();

	return {
		report: () => runner.report(),
		/** Returns what `/ready` would. */
		isReady: () => runner.report().every(({ state }) => state === "rendered") && haproxy.problem() === undefined,
		kill() {
			isKilled = true;
			machine.killCommands();
		},
	};
}
