import { eventually, outcome, succeed } from "../support/programs.ts";

const socket = (process.env["DOCKER_HOST"] ?? "unix:///var/run/docker.sock").replace(/^unix:\/\//, "");

/** Environment for programs that run `docker compose` with this project's compose.yaml and the test's engine. */
export const composeEnvironment: Record<string, string> = {
	DOCKER_SOCK: socket,
	DEMO_ONCE: "1",
};

/** Runs `docker compose` with these arguments and returns its output. */
export const compose = (...words: string[]) =>
	succeed("docker", ["compose", "--ansi", "never", ...words], { env: composeEnvironment, timeoutMs: 180_000 });

/** Stops and removes all containers of the project, whatever their state is. */
export const composeDown = () =>
	outcome("docker", ["compose", "--ansi", "never", "down", "-v", "-t", "2", "--remove-orphans"], {
		env: composeEnvironment,
		timeoutMs: 120_000,
	});

export const curl = (...args: string[]) => succeed("curl", ["-sS", "--max-time", "5", ...args]);

/** An instance in a response from `/v1/health/service/NAME`. */
export interface Instance {
	readonly Service: { readonly ID: string; readonly Address: string; readonly Port: number };
}

/** Returns the instances of the demo's `api` whose checks pass. */
export const healthy = async () =>
	JSON.parse(await curl("http://127.0.0.1:8500/v1/health/service/api?passing")) as Instance[];

export const healthyCount = (count: number) =>
	eventually(
		`${count} healthy instances of api`,
		async () => {
			const instances = await healthy();
			return instances.length === count && instances;
		},
		60_000,
	);

/** The `Host` header for which the demo's HAProxy forwards requests to `api`. */
export const apiHost = "api.haproxy.service.consul";

/** Sends this many requests through HAProxy and returns the instances that served them. */
export async function servingInstances(requests: number): Promise<Set<string>> {
	const seen = new Set<string>();
	for (let turn = 0; turn < requests; turn++) {
		const response = await curl("-f", "-H", `Host: ${apiHost}`, "http://127.0.0.1:8080/");
		seen.add((JSON.parse(response) as { instance: string }).instance);
	}
	return seen;
}

export const answeringExactly = (count: number) =>
	eventually(`${count} instances answer through HAProxy`, async () => {
		const seen = await servingInstances(2 * count);
		return seen.size === count && seen;
	});
