import { readdirSync, readFileSync } from "node:fs";
import { connect } from "node:net";
import { join } from "node:path";
import { json } from "node:stream/consumers";
import type { Reading, Series } from "../../soak/event-growth.ts";
import type { Heap } from "../../soak/program.ts";
import { eventually, succeed } from "../../support/programs.ts";
import { type Container, containers } from "./installation.ts";

interface Program {
	readonly name: string;
	readonly container: Container;
	/** Matches the command lines of its processes. */
	readonly pattern: RegExp;
	/** The name of its probe's socket, if it runs in Node. */
	readonly probe?: string;
}

const inNode = (name: string, container: Container, script: string): Program => ({
	name,
	container,
	pattern: new RegExp(`^\\S*node .*/${script}(\\.js)? `),
	probe: `${script}.sock`,
});

export const nodePrograms = [
	inNode("process 1 and registrator", "edge", "disco-start"),
	inNode("agent", "edge", "disco"),
	inNode("balancer", "edge", "disco-template"),
	inNode("disco-template", "template", "disco-template"),
	inNode("disco-env", "env", "disco-env"),
];

const programs: readonly Program[] = [
	...nodePrograms,
	{ name: "HAProxy of the balancer", container: "edge", pattern: /^\S*haproxy / },
	{ name: "HAProxy of disco-template", container: "template", pattern: /^\S*haproxy / },
];

/** The series that each reading must have. */
export const allSeries: readonly Series[] = [
	...nodePrograms.map(({ name }) => `${name}: heap bytes` as const),
	...programs.flatMap(({ name }) => [`${name}: resident bytes`, `${name}: descriptors`] as const),
	...containers.flatMap((name) => [`${name}: processes`, `${name}: files`] as const),
];

const sum = (values: readonly number[]) => values.reduce((total, value) => total + value, 0);
const residentBytes = (pid: string) => 4_096 * Number(readFileSync(`/proc/${pid}/statm`, "utf8").split(" ")[1]);

/**
 * Lists a container's processes, without one run of its HEALTHCHECK. Process 1 begins to hold that run open after about
 * a minute, which would look like growth. A second run counts, and so does any process that a run has left behind.
 */
async function listProcesses(container: Container) {
	const table = await succeed("docker", ["top", `soak-${container}`, "-eo", "pid,ppid,args"]);
	const rows = [...table.matchAll(/^(\d+)\s+(\d+)\s+(.*)$/gm)];
	const processes = rows.map(([, pid = "", parent = "", command = ""]) => ({ pid, parent, command }));

	const check = processes.find(({ command }) => command.includes("/health-check.sh "))?.pid;
	return processes.filter(({ pid, parent }) => pid !== check && parent !== check);
}

/** Measures the programs of an installation. */
export class Meter {
	readonly #dir: string;
	/** The first process of each Node program. A later one is not measured, because a restart would hide a leak. */
	readonly #pids = new Map<string, string>();

	constructor(dir: string) {
		this.#dir = dir;
	}

	async read(): Promise<Reading["values"]> {
		const values: Record<Series, number> = {};
		for (const program of nodePrograms) values[`${program.name}: heap bytes`] = (await this.ask(program)).dataBytes;

		// A process or a file can disappear while it is being counted.
		for (const container of containers)
			Object.assign(values, await eventually(`the usage of ${container}`, () => this.#count(container)));
		return values;
	}

	/** Sends a request to test/soak/probe.cjs, which also collects the program's garbage. */
	async ask(
		{ container, probe = "" }: Program,
		request: { leakBytes?: number; snapshot?: string } = {},
	): Promise<Heap> {
		const socket = connect(join(this.#dir, container, probe));
		socket.write(JSON.stringify(request));
		return (await json(socket)) as Heap;
	}

	async #count(container: Container): Promise<Reading["values"]> {
		const processes = await listProcesses(container);
		// HAProxy has another root directory.
		const root = `/proc/${processes.find(({ command }) => /^\S*node /.test(command))?.pid}/root`;
		const files = ["data", "tmp", "run"].map((dir) => readdirSync(join(root, dir), { recursive: true }).length);

		const values: Record<Series, number> = {};
		values[`${container}: processes`] = processes.length;
		values[`${container}: files`] = sum(files);

		for (const { name, pattern, probe } of programs.filter((each) => each.container === container)) {
			const found = processes.filter(({ command }) => pattern.test(command)).map(({ pid }) => pid);
			if (probe !== undefined && !this.#pids.has(name)) this.#pids.set(name, found[0] ?? "");
			const pids = found.filter((pid) => probe === undefined || pid === this.#pids.get(name));
			if (pids.length === 0) continue;

			values[`${name}: resident bytes`] = sum(pids.map(residentBytes));
			values[`${name}: descriptors`] = sum(pids.map((pid) => readdirSync(`/proc/${pid}/fd`).length));
		}
		return values;
	}
}
