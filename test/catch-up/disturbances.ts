import { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect } from "vitest";
import { signalProcess } from "../../lib/process/group.ts";
import { succeed } from "../support/programs.ts";
import type { Machine } from "./machine.ts";

/** Begins a disturbance of all tools on the machine, and returns the function that ends it. */
export type Disturbance = (machine: Machine) => Promise<() => unknown>;

const pidsOf = ({ lines }: Machine) =>
	lines.flatMap(({ tool: { child } }) => ((child.exitCode ?? child.signalCode) === null ? (child.pid ?? []) : []));

function freeze(pids: readonly number[]) {
	for (const pid of pids) signalProcess(pid, "SIGSTOP");
	return () => pids.map((pid) => signalProcess(pid, "SIGCONT"));
}

function precedeCommands({ prelude }: Machine, script: string) {
	writeFileSync(prelude, script);
	return () => writeFileSync(prelude, "");
}

export const disturbances = {
	async "the agent is away"({ gates }) {
		await gates.agent.down();
		return () => gates.agent.up();
	},

	async "the disk is full"({ disk }) {
		const filler = join(disk, "filler");
		expect(() => writeFileSync(filler, Buffer.alloc(8_000_000))).toThrow("ENOSPC");
		return () => rmSync(filler);
	},

	async "no descriptor is free"(machine) {
		const limit = (count: number) =>
			Promise.all(pidsOf(machine).map((pid) => succeed("prlimit", [`--pid=${pid}`, `--nofile=${count}:`])));
		await limit(3);
		return () => limit(1024);
	},

	"the commands fail": async (machine) => precedeCommands(machine, "exit 1"),

	"the commands hang": async (machine) =>
		precedeCommands(machine, `while [ -s ${machine.prelude} ]; do sleep 0.2; done`),

	"the proxies hang": async ({ proxyProcesses }) => freeze(proxyProcesses()),

	async "responses end halfway"({ gates }) {
		const cut = (isOn: boolean) => Object.values(gates).map((gate) => gate.cutResponses(isOn));
		cut(true);
		return () => cut(false);
	},

	"the tools are frozen": async (machine) => freeze(pidsOf(machine)),

	// Nobody can open a pipe again.
	async "the logs are closed"({ lines }) {
		for (const { tool } of lines) for (const stream of [tool.child.stdout, tool.child.stderr]) stream?.destroy();
		return () => {};
	},
} satisfies Record<string, Disturbance>;
