import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { text } from "node:stream/consumers";
import { afterAll, beforeAll, expect, onTestFinished } from "vitest";
import { type Background, eventually, whileRunning } from "../support/programs.ts";
import { DeployProject } from "./deploy-project.ts";
import { edgeMachine } from "./edge-machine.ts";

export const timeoutMs = 600_000;

/** Runs disco-edge for the tests of a file, and collects its notifications in `messages`. */
export function useDeployMachine() {
	const machine = edgeMachine();
	const messages: string[] = [];
	const receiver = createServer((request, response) => {
		void text(request).then((body) => response.end(String(messages.push(body))));
	});

	beforeAll(async () => {
		await once(receiver.listen(0, "127.0.0.1"), "listening");
		const { port } = receiver.address() as AddressInfo;
		await machine.start([], [...machine.socketOptions, "-e", `DISCO_NOTIFY=http://127.0.0.1:${port}/`]);
	}, timeoutMs);
	afterAll(async () => {
		await machine.remove();
		receiver.close();
	}, timeoutMs);

	const isDraining = async () => (await machine.disco("maint")).includes("disco deploy");
	return { machine, messages, isDraining };
}

export function newProject(name: string): DeployProject {
	const project = new DeployProject(name);
	onTestFinished(() => project.remove(), timeoutMs);
	return project;
}

export async function visit(project: DeployProject) {
	const crowd = await project.visit(["127.0.0.1"]);
	onTestFinished(async () => void (await crowd.stop()), timeoutMs);
	return {
		get: (version: string) => eventually(`visitors get ${version}`, () => crowd.sees(version)),
		stop: crowd.stop,
		failures: async () => (await crowd.stop()).failures,
	};
}

export const prints = (run: Background, pattern: RegExp) =>
	whileRunning([run], String(pattern), () => pattern.test(run.output()), 90_000);

export const afterMigration = { migrate: { condition: "service_completed_successfully" } };
export const migration = (script: string) => ({
	image: "node:24-trixie-slim",
	command: ["sh", "-c", script],
	stop_signal: "SIGKILL",
});

export async function expectComposeAgrees(project: DeployProject): Promise<void> {
	const before = await project.containers();
	await project.docker("compose", "up", "-d");
	expect(await project.containers()).toEqual(before);
}
