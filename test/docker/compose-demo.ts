import { afterAll, beforeAll } from "vitest";
import { eventually, outcome, succeed } from "../support/programs.ts";
import { compose, composeDown, composeEnvironment, healthyCount, servingInstances } from "./compose-project.ts";
import { receiveTelemetry, type TelemetryReceiver } from "./telemetry-receiver.ts";

/** Runs `docker compose up demo` for the tests of a group, and receives its telemetry. */
export function useDemo() {
	let demoOutput = "";
	let receiver: TelemetryReceiver;

	beforeAll(async () => {
		const format = "{{(index .IPAM.Config 0).Gateway}}";
		receiver = await receiveTelemetry();
		const host = (await succeed("docker", ["network", "inspect", "bridge", "--format", format])).trim();
		composeEnvironment["DISCO_TELEMETRY"] = `http://${host}:${receiver.port}?encoding=json`;
		demoOutput = await compose("up", "--no-build", "demo");
	});

	afterAll(async () => {
		await composeDown();
		receiver.close();
		const left = await succeed("docker", ["ps", "-aq", "--filter", "label=disco-test"]);
		for (const container of left.split("\n").filter(Boolean)) await outcome("docker", ["rm", "-f", container]);
	});

	return { output: () => demoOutput, receiver: () => receiver };
}

/** Adds a container to the `running` instances of `api`, waits until it serves, and removes it. Returns its name. */
export async function serveContainerByHand(running: number): Promise<string> {
	const container = (
		await succeed("docker", ["run", "-d", "--label", "disco-test", "-e", "SERVICE_5000_NAME=api", "disco-demo-api"])
	).trim();
	await healthyCount(running + 1);
	await eventually("the container answers through HAProxy", async () =>
		(await servingInstances(8)).has(container.slice(0, 12)),
	);

	const name = (await succeed("docker", ["inspect", container, "--format", "{{.Name}}"])).trim().slice(1);
	await succeed("docker", ["rm", "-f", container]);
	await healthyCount(running);
	return name;
}
