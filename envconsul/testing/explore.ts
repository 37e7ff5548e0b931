import { configFor, type Setup, setups, World } from "./world.ts";

/** How long a foreign change of the file may go unnoticed. */
const noticeMs = 60_000;
const pausesMs = [0, 50, 700, 2_500, 12_000, 70_000];

interface Run {
	readonly world: World;
	pick<Item>(items: readonly Item[]): Item;
	/** When somebody else last changed the file. */
	tamperedAtMs: number;
	/** Whether a fault may have used up the attempts for the current value. */
	isExcused: boolean;
}

function change(run: Run, value: string): void {
	const { world } = run;
	if (value !== world.value && value.startsWith("new") && world.commandFault === undefined) run.isExcused = false;
	world.set(value);
}

const fresh = ({ world }: Run, kind: string) => `${kind}${Math.floor(world.random.next() * 1e9)}`;

function tamper(run: Run, text: string | undefined): void {
	// A change during the command cannot be told from the command's own.
	if (run.world.isCommandRunning) return;
	run.world.disk.text = text;
	run.isExcused ||= run.world.clock.monotonicMs() - run.tamperedAtMs < 2 * noticeMs;
	run.tamperedAtMs = run.world.clock.monotonicMs();
}

/** Makes a program that reads the file load another text, and puts the right one back at once. */
function swap(run: Run): void {
	const { world } = run;
	const { file, onChange } = world.config;
	if (file === undefined || onChange.kind === "restart" || world.served === undefined || world.isBusy) return;

	tamper(run, world.disk.text);
	world.disk.wasReplaced = true;
	world.served = "foreign";
}

const disturbances: Readonly<Record<string, (run: Run) => void>> = {
	"a new value": (run) => change(run, fresh(run, "new")),
	"an earlier value": (run) => change(run, run.pick(["first", "second"])),
	"a bad value": (run) => change(run, run.pick(["bad", fresh(run, "bad")])),
	"an unusable value": (run) => change(run, "unusable"),
	"the command has a fault": (run) => {
		run.world.commandFault = run.pick(["fails", "breaks", "hangs"] as const);
		run.isExcused = true;
	},
	"the disk is full": ({ world }) => void Object.assign(world.disk, { isFull: true }),
	"memory runs out": ({ world }) => void Object.assign(world, { lacksResources: true }),
	"the faults end": ({ world }) => heal(world),
	"the file is replaced": (run) => tamper(run, "A=foreign\n"),
	"the file is deleted": (run) => tamper(run, undefined),
	"the file is swapped": swap,
	"the agent goes away": ({ world }) => void Object.assign(world, { isAgentUp: false }),
	"the agent returns with other data": (run) => {
		run.world.isAgentUp = true;
		change(run, run.pick(["first", fresh(run, "new")]));
	},
	"the configuration is reloaded": ({ world }) => {
		world.runner?.reload({ ...world.config });
		world.respond();
	},
	"the tool is stopped": (run) => {
		run.isExcused ||= run.world.isCommandRunning;
		run.world.runner?.signal(run.pick(["SIGINT", "SIGTERM"] as const));
	},
	"the tool is killed": (run) => {
		run.isExcused ||= run.world.isCommandRunning;
		run.world.start();
	},
	"the machine reboots": (run) => {
		run.isExcused ||= run.world.isCommandRunning;
		run.world.start();
		run.world.served = undefined;
	},
};

function heal(world: World): void {
	Object.assign(world, { commandFault: undefined, lacksResources: false });
	world.disk.isFull = false;
}

function findFalseOk({ world, tamperedAtMs }: Run): string | undefined {
	if (!world.isOk || !world.isAgentUp || world.isBusy) return undefined;
	if (world.clock.monotonicMs() - tamperedAtMs < noticeMs) return undefined;

	if (world.served !== world.value) return `OK, but the program has ${world.served} instead of ${world.value}`;
	const hasFile = world.config.file === undefined || world.disk.value === world.value;
	return hasFile ? undefined : `OK, but the file has ${world.disk.value} instead of ${world.value}`;
}

/**
 * Disturbs disco-env at random. It checks that OK implies that the program has the current data, and that the tool
 * catches up once the faults have ended. Returns the violation and what has led to it, if there is one.
 */
export async function explore(seed: number, adjust: Partial<World["config"]> = {}): Promise<string | undefined> {
	const names = Object.keys(setups) as Setup[];
	const setup = names[seed % names.length] as Setup;
	const world = new World({ ...configFor(setups[setup]), ...adjust }, seed);
	const pick = <Item>(items: readonly Item[]) => items[Math.floor(world.random.next() * items.length)] as Item;
	const run: Run = { world, pick, tamperedAtMs: Number.NEGATIVE_INFINITY, isExcused: false };
	const trace: string[] = [];
	const report = (violation: string) => `seed ${seed} (${setup}): ${violation}, after: ${trace.join("; ")}`;

	/** Lets time pass. A service manager starts a tool that has exited. */
	async function pass(ms: number): Promise<string | undefined> {
		if (world.runner === undefined) world.start();
		await world.clock.advanceAsync(ms);
		return findFalseOk(run);
	}

	world.crashMs = pick([10, 1_500, 9_000, 15_000]);
	await pass(pick(pausesMs));

	for (let left = pick([2, 4, 8]); left > 0; left--) {
		const [name, disturb] = pick(Object.entries(disturbances));
		const pauseMs = pick(pausesMs);
		disturb(run);
		trace.push(`${name} (${world.value}, ${pauseMs} ms)`);

		const violation = await pass(pauseMs);
		if (violation !== undefined) return report(violation);
	}

	heal(world);
	world.isAgentUp = true;
	change(run, pick([world.value, world.value, fresh(run, "new")]));
	trace.push(`the end (${world.value})`);
	for (const ms of [5_000, 30_000, 100_000]) {
		const violation = await pass(ms);
		if (violation !== undefined) return report(violation);
	}

	const mustCatchUp = !run.isExcused && !/^(bad|unusable)/.test(world.value);
	return mustCatchUp && !world.isOk ? report(`it has not caught up (${world.warning})`) : undefined;
}
