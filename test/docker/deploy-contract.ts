import { Agent } from "node:http";
import { connect } from "node:net";
import { expect, onTestFinished } from "vitest";
import { Engine } from "../../deploy/adapters/engine.ts";
import type { Container, ExitEvent, LogLine } from "../../deploy/plan/container.ts";
import { type Behaviour, DockerModel } from "../../deploy/sim/docker.ts";
import { FakeClock, settle } from "../../lib/env/testing/fake-clock.ts";
import { eventually, succeed } from "../support/programs.ts";

// The behaviour that the simulated Docker must share with the real engine.

/** A started container with a health check and a restart policy. */
interface Subject {
	/** Waits for a state, as `describeState` formats it. */
	reaches(state: string): Promise<unknown>;
	/** Lets a conversion or a crash happen. */
	proceed(): Promise<unknown>;
	stop(): Promise<unknown>;
	events(): Promise<readonly ExitEvent[]>;
	hasLoggedCheck(): Promise<boolean>;
}

const description = {
	Image: "node:24-trixie-slim",
	Labels: {},
	Healthcheck: { Test: ["CMD-SHELL", "test -e /ready && echo checked >/proc/1/fd/1"], Interval: 2e8, Retries: 2 },
	HostConfig: { NetworkMode: "none", Mounts: [], RestartPolicy: { Name: "unless-stopped" } },
};

function describeState({ State, RestartCount }: Pick<Container, "State" | "RestartCount">): string {
	return `${State.Status}, ${State.Health?.Status}, code ${State.ExitCode}${RestartCount > 0 ? ", restarted" : ""}`;
}

function hasLineDuringCheck({ State }: Pick<Container, "State">, lines: readonly LogLine[]): boolean {
	return (State.Health?.Log ?? []).some(({ Start, End }) =>
		lines.some(({ atMs }) => Date.parse(Start) <= atMs && atMs <= Date.parse(End)),
	);
}

export async function checkContract(start: (behaviour: Behaviour) => Promise<Subject>): Promise<void> {
	// An unhealthy container keeps running, and can recover.
	const converting = await start("converts");
	await converting.reaches("running, unhealthy, code 0");
	await converting.proceed();
	await converting.reaches("running, healthy, code 0");

	// Log lines and health checks have the same clock.
	await eventually("a line during a check", converting.hasLoggedCheck);

	await converting.stop();
	await converting.reaches("exited, unhealthy, code 0");
	await expect.poll(converting.events).toEqual([
		{ action: "kill", code: 15 },
		{ action: "die", code: 0 },
	]);

	// A restart erases the exit code, which only the events still have.
	const crashing = await start("crashes");
	await crashing.proceed();
	await crashing.reaches("running, unhealthy, code 0, restarted");
	expect(await crashing.events()).toEqual([{ action: "die", code: 1 }]);

	await crashing.proceed();
	await crashing.reaches("restarting, unhealthy, code 1, restarted");
}

export async function startSimulated(behaviour: Behaviour): Promise<Subject> {
	const clock = new FakeClock();
	const docker = new DockerModel("m1", clock);
	docker.names.set(description.Image, { Id: "sha256:1", role: "database", behaviour, version: 1 });
	const container = docker.create("db", description);
	docker.start(container);

	const readState = () => describeState(docker.inspect(container));
	return {
		async reaches(state) {
			while (readState() !== state && clock.monotonicMs() < 200_000 && clock.runNext()) await settle();
			expect(readState()).toBe(state);
		},
		proceed: async () => {},
		stop: async () => void docker.stop(container),
		events: () => docker.engine().exitEvents(container.id),
		hasLoggedCheck: async () =>
			hasLineDuringCheck(docker.inspect(container), await docker.engine().lastLogLines(container.id)),
	};
}

export async function startReal(behaviour: Behaviour): Promise<Subject> {
	const path = (process.env["DOCKER_HOST"] ?? "").replace("unix://", "");
	const engine = new Engine(Object.assign(new Agent(), { createConnection: () => connect(path) }), "Docker");

	// After its second crash, the program exits at every start.
	const action = behaviour === "crashes" ? "mkdir /crashed && rm /go; exit 1" : "touch /ready";
	const Cmd = ["sh", "-c", `trap 'exit 0' TERM; while :; do if [ -e /go ]; then ${action}; fi; sleep 0.1; done`];
	const id = await engine.create(`contract-${behaviour}`, { ...description, Cmd, Labels: { contract: behaviour } });
	onTestFinished(async () => void (await succeed("docker", ["rm", "-f", id])));
	await engine.start(id);

	const inspect = async () => (await engine.containers([`contract=${behaviour}`]))[0] as Container;
	return {
		reaches: (state) => eventually(state, async () => describeState(await inspect()) === state),
		proceed: () => engine.startCommand(id, { command: ["touch", "/go"] }),
		stop: async () => engine.stop(await inspect()),
		events: () => engine.exitEvents(id),
		hasLoggedCheck: async () => hasLineDuringCheck(await inspect(), await engine.lastLogLines(id)),
	};
}
