/**
 * Runs disco-template's runner and HAProxy's driver against models of the agent, the disk and the programs, under
 * random disturbances. A seed decides everything.
 */
import { FakeClock, fakeRandom } from "../../../lib/env/testing/index.ts";
import { slowCommandMs } from "../command-context.ts";
import { createAgentModel, instancesId } from "./agent-model.ts";
import { Machine, type Mode, type Setup } from "./machine.ts";
import { startTool } from "./tool.ts";

/** The time in which the tool must notice a change of data, which includes `wait`, and a foreign file. */
const dataMs = 9_000;
const foreignMs = 60_000;
/** Longer than a hanging command, the longest pause after it, and a comparison of the files. */
const catchUpMs = 200_000;

/** The multiples of this seed have HAProxy, whose polls make a run fifty times slower. */
export const haproxySeeds = 25;

export interface Outcome {
	/** Each promise that the run has broken. */
	readonly violations: readonly string[];
	readonly trace: readonly string[];
}

export async function simulate(seed: number): Promise<Outcome> {
	const world = new World(seed);
	await world.elapse(10_000);
	for (let step = 0; step < 2 + (seed % 7); step++) {
		world.disturb();
		await world.elapse(world.pick(10, 500, 3_000, 10_000, 20_000, 65_000));
	}
	await world.recover();
	return { violations: [...world.violations], trace: world.trace };
}

class World {
	readonly trace: string[] = [];
	readonly violations = new Set<string>();
	readonly #clock = new FakeClock();
	readonly #random;
	readonly #agent;
	readonly #machine;
	#tool;
	#lastValue = 0;
	/** Until when the tool cannot be expected to know of the last disturbance. */
	#unnoticedUntilMs = 0;
	/** Whether something has happened after which a command is rightly not run again for the same change. */
	#mayGiveUp = false;
	/** Whether a tool has started with an unproven or missing file, so that it has no older one to go back to. */
	#lacksFallback = false;

	constructor(seed: number) {
		this.#random = fakeRandom(seed);
		const setup = this.#chooseSetup(seed % haproxySeeds === 0);
		this.#say(JSON.stringify(setup));
		this.#agent = createAgentModel(this.#clock, { [instancesId]: "1 2", a: "k0", b: "k0" });
		this.#machine = new Machine(setup, this.#clock, (text) => this.#say(text));
		this.#tool = this.#startTool();
	}

	pick<Choice>(...choices: readonly Choice[]): Choice {
		return choices[Math.floor(this.#random.next() * choices.length)] as Choice;
	}

	#happens(probability: number): boolean {
		return this.#random.next() < probability;
	}

	#say(text: string): void {
		this.trace.push(`${this.#clock.monotonicMs()} ${text}`);
	}

	#chooseSetup(hasHaproxy: boolean): Setup {
		const haproxy = hasHaproxy ? this.pick("socket", "socket", "blind") : undefined;
		const names = haproxy === undefined && this.#happens(0.4) ? ["a", "b"] : ["a"];
		const [isShared, hasExec] = [this.#happens(0.5), this.#happens(0.3)];

		const templates = names.map((name) => {
			const hasCommand = !hasExec || (haproxy === undefined && this.#happens(0.5));
			const verifies = hasCommand && this.#happens(0.4);
			const rollsBack = hasCommand && this.#happens(verifies ? 0.9 : 0.4);
			const program = hasCommand ? `of ${isShared ? "all" : name}` : undefined;
			return { name, program, verifies, rollsBack, waits: this.#happens(0.2) };
		});
		return { templates, hasExec, haproxy: haproxy as Setup["haproxy"], restarts: this.#happens(0.5) };
	}

	#startTool() {
		const say = (text: string) => this.#say(text);
		return startTool({ clock: this.#clock, random: this.#random, agent: this.#agent, machine: this.#machine, say });
	}

	get #programs(): readonly string[] {
		const { templates, hasExec } = this.#machine.setup;
		return [...new Set(templates.flatMap(({ program }) => program ?? [])), ...(hasExec ? ["exec"] : [])];
	}

	disturb(): void {
		const machine = this.#machine;
		const { name } = this.pick(...machine.setup.templates);
		const program = this.pick(...this.#programs);
		const kind = this.pick(
			...["instances", "instances", "key", "key", "key", "mode", "mode", "agent"],
			...["file", "swap", "by hand", "tool", "reboot"],
		);
		this.#say(`DISTURBANCE ${kind}`);
		this.#expectNoticeIn(kind === "file" || kind === "swap" ? foreignMs : dataMs);

		if (kind === "instances") this.#set(instancesId, this.pick("1 2", "2", `1 ${++this.#lastValue + 2}`));
		if (kind === "key") this.#set(name, this.pick(`k${++this.#lastValue}`, "k0", "k0", "syntax", "wrong"));
		if (kind === "mode") this.#setMode(this.pick("ok", "ok", "fail", "fail", "slow", "hang", "unverified", "shortage"));
		if (kind === "agent") this.#setAgentUp(!this.#agent.isUp);
		if (kind === "file") this.#replaceFile(name, program);
		if (kind === "swap") this.#swapFile(name, program);
		if (kind === "by hand") this.#stopOrStart(program);
		if (kind === "tool" || kind === "reboot") this.#restartTool(kind === "reboot");
	}

	#expectNoticeIn(ms: number): void {
		this.#unnoticedUntilMs = Math.max(this.#unnoticedUntilMs, this.#clock.monotonicMs() + ms);
	}

	#set(id: string, value: string): void {
		this.#say(`${id} = ${value}`);
		this.#agent.set(id, value);
	}

	#setMode(mode: Mode): void {
		this.#say(`commands: ${mode}`);
		this.#machine.mode = mode;
		this.#mayGiveUp ||= mode === "hang" || mode === "unverified";
	}

	#setAgentUp(isUp: boolean): void {
		if (isUp && !this.#agent.isUp) this.#expectNoticeIn(foreignMs);
		this.#agent.setUp(isUp);
	}

	#replaceFile(name: string, program: string): void {
		const { files } = this.#machine;
		const text = files.get(name);
		// Without confirmed data, a command that is due gets the foreign file. So does one that has just been started.
		this.#mayGiveUp ||= this.#machine.marks.size > 0;
		if (text === undefined || this.#happens(0.3)) files.delete(name);
		else files.set(name, text.replace(/k\d+|syntax|wrong/, "foreign"));
		// A tool that has not rendered the file yet takes whatever it finds for the older one.
		this.#lacksFallback ||= this.#tool.report().some(({ state }) => state === "waiting");
		if (files.has(name) && this.#happens(0.5)) this.#machine.start(program);
		this.#say(`${name} is ${JSON.stringify(files.get(name))}`);
	}

	/** Starts a program with another file, and puts the right one back at once. */
	#swapFile(name: string, program: string): void {
		const { files, replaced } = this.#machine;
		const text = files.get(name);
		if (text === undefined) return;

		files.set(name, text.replace(/k\d+|syntax|wrong/, "foreign"));
		this.#machine.start(program);
		files.set(name, text);
		replaced.add(name);
	}

	/** Nothing can see that another program has stopped, so those are only started. */
	#stopOrStart(program: string): void {
		const stops = this.#machine.setup.haproxy === "socket" && this.#happens(0.6);
		this.#say(`${stops ? "stop" : "start"} ${program}`);
		if (stops) this.#machine.stop(program);
		else this.#machine.start(program);
	}

	#restartTool(isReboot: boolean): void {
		// Two runs that were killed in their command use up its attempts.
		this.#mayGiveUp ||= [...this.#machine.marks.values()].some(({ used }) => used > 0);
		this.#lacksFallback ||=
			this.#machine.marks.size > 0 || this.#machine.files.size < this.#machine.setup.templates.length;
		this.#tool.kill();
		if (isReboot) this.#machine.reboot();
		this.#tool = this.#startTool();
	}

	/** Returns whether every file and program has the agent's data. */
	get #isCurrent(): boolean {
		const { setup, files, programs, servedPorts } = this.#machine;
		const instances = this.#agent.get(instancesId);

		return setup.templates.every(({ name, program }) => {
			const key = this.#agent.get(name);
			const isCurrent = (text: string | undefined) =>
				setup.haproxy ? text?.includes(`# key ${key}\n`) && servedPorts === instances : text === `${key}+${instances}`;
			const readers = this.#programs.filter((each) => each === program || each === "exec");
			return isCurrent(files.get(name)) && readers.every((each) => isCurrent(programs.get(each)?.get(name)));
		});
	}

	/** Lets the time pass, and checks that the tool is not ready without reason. While the agent is down, it stays so. */
	async elapse(ms: number): Promise<void> {
		await this.#clock.advanceAsync(ms);
		const mustKnow = this.#agent.isUp && this.#clock.monotonicMs() >= this.#unnoticedUntilMs;
		const isFalselyReady = () => this.#tool.isReady() && !this.#isCurrent;
		if (!mustKnow || !isFalselyReady()) return;

		// A quick command does not make the tool unready.
		await this.#clock.advanceAsync(slowCommandMs);
		if (isFalselyReady()) this.#violate("OK although the program is behind");
	}

	/** Ends all disturbances, and checks that the tool catches up: first by itself, and then after a good change. */
	async recover(): Promise<void> {
		const { setup, files, programs } = this.#machine;
		this.#setMode("ok");
		this.#setAgentUp(true);
		await this.elapse(catchUpMs);

		const hasGoodData = setup.templates.every(({ name }) => /^k/.test(this.#agent.get(name)));
		if (hasGoodData && !this.#mayGiveUp) this.#expectCaughtUp("by itself");
		for (const { name, program = "", rollsBack, verifies } of this.#mayGiveUp || this.#lacksFallback
			? []
			: setup.templates) {
			if (rollsBack && files.get(name)?.includes("syntax")) this.#violate("a refused file stays on the disk");
			// A refused file that is kept also keeps the rollback of another one from loading.
			const canLoad = ![...files.values()].some((text) => text.includes("syntax"));
			if (rollsBack && verifies && canLoad && programs.get(program)?.get(name)?.includes("wrong"))
				this.#violate("a file that fails verify stays loaded");
		}

		for (const { name } of setup.templates) this.#set(name, `k${++this.#lastValue}`);
		await this.elapse(2 * dataMs);
		this.#expectCaughtUp("after a good change");

		const { runs } = this.#machine;
		await this.elapse(foreignMs);
		if (this.#machine.runs > runs) this.#violate("a command runs without a reason");
		this.#tool.kill();
	}

	#expectCaughtUp(when: string): void {
		if (!this.#isCurrent) this.#violate(`has not caught up ${when}`);
		else if (!this.#tool.isReady()) this.#violate(`not OK although it has caught up ${when}`);
	}

	#violate(promise: string): void {
		const states = this.#tool.report().map(({ state, error }) => error?.message ?? state);
		this.#say(`VIOLATION ${promise}: ${states}; files ${JSON.stringify([...this.#machine.files])}`);
		this.violations.add(promise);
	}
}
